import { Lab } from './lab.ts';

/** Removes the lab that the argument names. See reaper.ts. */
await Lab.remove(process.argv[2] ?? '', { keepLogs: true });
