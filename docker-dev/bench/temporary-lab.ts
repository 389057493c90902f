import { SwarmError } from '@skep/kernel';

import { Lab, type UpOptions } from '../lab/lab.ts';

/** Runs `work` in a temporary lab. The lab is removed afterwards, also on SIGINT or SIGTERM. */
export async function withTemporaryLab<T>(
  options: UpOptions,
  name: string,
  work: (lab: Lab) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  const onSignal = (): void => {
    stop.abort();
  };
  const signals = ['SIGINT', 'SIGTERM'] as const;
  signals.forEach((signal) => process.on(signal, onSignal));
  const stopped = new Promise<never>((_, reject) => {
    stop.signal.addEventListener('abort', () => {
      reject(new SwarmError('cancelled', 'interrupted; removing the lab'));
    });
  });
  // A signal may arrive while the lab starts. The start must finish first, or the teardown would miss resources.
  stopped.catch(() => undefined);
  try {
    const lab = await Lab.up(options, name);
    try {
      return await Promise.race([stopped, work(lab)]);
    } finally {
      await lab.down();
    }
  } finally {
    signals.forEach((signal) => process.off(signal, onSignal));
  }
}
