import { writeFile } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';

import type { ProfileCalls } from './fleet-protocol.ts';

/** Profiles the main thread of this process. */
export function profileCalls(): ProfileCalls {
  const session = new Session();
  return {
    startProfile: async () => {
      session.connect();
      await session.post('Profiler.enable');
      await session.post('Profiler.start');
    },
    saveProfile: async (path) => {
      const { profile } = await session.post('Profiler.stop');
      session.disconnect();
      await writeFile(path, JSON.stringify(profile));
    },
  };
}
