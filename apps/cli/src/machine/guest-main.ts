import { openGuestGate } from './guest.ts';

/** A separate entry point, because the full CLI takes half a minute to start under emulation. */
openGuestGate(process.argv[2] ?? '');
