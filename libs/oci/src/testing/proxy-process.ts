import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from './registry-process.ts';

const START_DEADLINE_MS = 10_000;

export interface ProxyProcess {
  /** `127.0.0.1:3128`. */
  readonly address: string;
  /** Returns the request lines so far, such as `CONNECT registry:443 HTTP/1.1`. */
  requests(): readonly string[];
  stop(): void;
}

/** Starts Debian's tinyproxy. `account` is `user password`. Without it, the proxy requires no authentication. */
export async function startProxy(directory: string, account?: string): Promise<ProxyProcess> {
  await mkdir(directory, { recursive: true });
  const [logFile, configFile] = [join(directory, 'proxy.log'), join(directory, 'proxy.conf')];
  const port = await freePort('127.0.0.1');
  const lines = [
    `Port ${String(port)}`,
    'Listen 127.0.0.1',
    `LogFile "${logFile}"`,
    'LogLevel Connect',
    ...(account === undefined ? [] : [`BasicAuth ${account}`]),
  ];
  await writeFile(logFile, '');
  await writeFile(configFile, `${lines.join('\n')}\n`);
  const child = spawn('tinyproxy', ['-d', '-c', configFile], { stdio: 'ignore' });
  let failure: Error | undefined;
  child.on('error', (error) => {
    failure = error;
  });
  const deadline = Date.now() + START_DEADLINE_MS;
  while (!(await accepts(port))) {
    if (failure !== undefined || child.exitCode !== null || Date.now() > deadline) {
      child.kill('SIGKILL');
      throw new Error(`tinyproxy does not start: ${readFileSync(logFile, 'utf8')}`, { cause: failure });
    }
    await delay(30);
  }
  return {
    address: `127.0.0.1:${String(port)}`,
    requests: () =>
      [...readFileSync(logFile, 'utf8').matchAll(/Request \(file descriptor \d+\): (.*)/g)].map(
        ([, line = '']) => line,
      ),
    stop: () => {
      child.kill('SIGKILL');
    },
  };
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => {
      resolve(false);
    });
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
  });
}
