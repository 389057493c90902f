import { request } from 'node:http';

/** Whether the server behind a unix socket answers at all. */
export function answers(socketPath: string, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const probe = request({ socketPath, path, agent: false }, (answer) => {
      answer.resume();
      const status = answer.statusCode ?? 500;
      if (status < 500) {
        resolve();
      } else {
        reject(new Error(`HTTP status ${String(status)}`));
      }
    });
    probe.on('error', reject);
    probe.end();
  });
}
