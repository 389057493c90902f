import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { fetchGitSource } from './git-source.ts';

/** The command lines of all descendants of a process. */
function commandLinesBelow(pid: string): string[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return children.flatMap((child) => [
    readFileSync(`/proc/${child}/cmdline`, 'utf8'),
    ...commandLinesBelow(child),
  ]);
}

test("the password of a remote build context reaches the server, but not git's arguments", async () => {
  const password = randomUUID();
  const seen = { authorization: '', commandLines: '' };
  const server = createServer(({ headers: { authorization } }, response) => {
    if (authorization === undefined) {
      seen.commandLines = commandLinesBelow(String(process.pid)).join('\n');
      response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
      return;
    }
    seen.authorization = authorization;
    response.writeHead(404).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const directory = mkdtempSync(join(tmpdir(), 'skep-git-'));
  try {
    const source = { repository: `http://me:${password}%40@${host}/app.git`, reference: '', directory: '' };
    await expect(fetchGitSource(source, directory, { checkAddress: () => undefined })).rejects.toThrow(
      /not found/,
    );
    expect(seen.authorization).toBe(`Basic ${btoa(`me:${password}@`)}`);
    expect(seen.commandLines).toContain(`${host}/app.git`);
    expect(seen.commandLines).not.toContain(password);
  } finally {
    server.close();
    rmSync(directory, { recursive: true, force: true });
  }
}, 30_000);
