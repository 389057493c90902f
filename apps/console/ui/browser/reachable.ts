const RETRY_MS = 1_000;

/** Resolves when the manager responds. A proxy in front of a lost manager responds with a server error. */
export async function untilReachable(): Promise<void> {
  const response = await fetch('/', { method: 'HEAD', cache: 'no-store' }).catch(() => undefined);
  if (response === undefined || response.status >= 500) {
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS)).then(untilReachable);
  }
}

/** Loads a chunk, and waits for a lost manager. It fails only if the manager lacks the chunk, as after an upgrade. */
export function loadChunk<T>(load: () => Promise<T>): Promise<T> {
  return load().catch(() => untilReachable().then(load));
}
