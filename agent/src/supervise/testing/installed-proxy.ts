import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { fetchVia } from '../../proxy/testing/web-client.ts';
import { ADDRESS } from './installed-host.ts';

/** A private name, so its certificate comes from the internal CA. */
const DOMAIN = 'app.test';

/** The option of `docker service create` that sets the domain. */
export const DOMAIN_LABEL = `--label=skep.domain=${DOMAIN}`;
/** An image and a command that serve `/hello` on port 80. */
export const WEB_SERVER: readonly string[] = [
  ...['busybox:latest', 'sh', '-c'],
  'mkdir /www && echo hello > /www/hello && exec httpd -f -p 80 -h /www',
];

export async function isDomainServed(): Promise<boolean> {
  const { body } = await fetchVia(443, `https://${DOMAIN}/hello`, { address: ADDRESS });
  return body === 'hello\n';
}

export interface ProxyProcess {
  readonly pid: string;
  readonly cgroup: string;
  /** The hard limit of the size of a core dump. */
  readonly coreLimit: string | undefined;
}

/** Returns the HAProxy processes of the user `skep-proxy`. Debian's own service has other users. */
export function proxyProcesses(): readonly ProxyProcess[] {
  const table = execFileSync('ps', ['-e', '-o', 'pid=,user:32=,comm='], { encoding: 'utf8' });
  return [...table.matchAll(/(\d+) +skep-proxy +haproxy$/gm)].map(([, pid = '']) => ({
    pid,
    cgroup: readFileSync(`/proc/${pid}/cgroup`, 'utf8').trim(),
    coreLimit: /^Max core file size +\S+ +(\S+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))?.[1],
  }));
}
