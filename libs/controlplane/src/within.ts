import { SwarmError } from '@skep/kernel';

/** @throws SwarmError `deadline_exceeded` with `text`; the work goes on. */
export async function within<T>(ms: number, work: Promise<T>, text: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      reject(new SwarmError('deadline_exceeded', text));
    }, ms).unref();
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
