const BACKLOG_BYTES_MAX = 1024 * 1024;

/**
 * Log destination for a file on a disk that can fill up. It never throws: lines that cannot be written wait in memory and
 * precede the next line. Beyond 1 MiB, new lines are dropped. `writeBytes` returns how many bytes it wrote.
 */
export function logFile(writeBytes: (bytes: Uint8Array) => number): { write(line: string): void } {
  const encoder = new TextEncoder();
  const backlog: Uint8Array[] = [];
  let backlogBytes = 0;
  const flush = (): void => {
    try {
      for (let head = backlog[0]; head !== undefined; head = backlog[0]) {
        const count = writeBytes(head);
        backlogBytes -= count;
        if (count < head.length) {
          backlog[0] = head.subarray(count);
          return;
        }
        backlog.shift();
      }
    } catch {
      // There is nowhere to report this error. The next line retries.
    }
  };
  return {
    write(line) {
      flush();
      if (backlogBytes < BACKLOG_BYTES_MAX) {
        const bytes = encoder.encode(line);
        backlog.push(bytes);
        backlogBytes += bytes.length;
        flush();
      }
    },
  };
}
