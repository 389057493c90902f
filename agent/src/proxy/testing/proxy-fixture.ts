import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';

import { processTimers } from '@skep/io/timers';
import type { WireCertificate } from '@skep/wire';

import { readPidFile } from '../../process/process-record.ts';
import { ensureServiceUser } from '../../process/service-user.ts';
import { RuntimeApi } from '../haproxy/runtime-api.ts';
import { NodeProxy } from '../node-proxy.ts';
import { RUNTIME_SOCKET } from '../plan/haproxy-config.ts';
import type { ProxyAssignment } from '../plan/proxy-input.ts';

export function selfSigned(id: string, ...hosts: string[]): WireCertificate {
  const names = `subjectAltName=${hosts.map((host) => `DNS:${host}`).join(',')}`;
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', '-'];
  const pem = execFileSync('openssl', ['req', '-x509', ...key, '-subj', `/CN=${id}`, '-addext', names], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const split = pem.indexOf('-----BEGIN CERTIFICATE');
  return {
    id,
    source: 'internal',
    bundle: { hosts, chainPem: pem.slice(split), keyPem: pem.slice(0, split), notAfterMs: 0 },
  };
}

/** A {@link NodeProxy} with a real HAProxy, in a temporary directory. */
export class ProxyFixture {
  readonly root = mkdtempSync(join(tmpdir(), 'skep-proxy-'));
  readonly runDir = join(this.root, 'run');
  readonly api = new RuntimeApi(join(this.runDir, RUNTIME_SOCKET));
  /** The node conditions that the proxy reports. */
  conditions: { readonly kind: string; readonly params: Readonly<Record<string, string>> }[] = [];
  readonly warnings: string[] = [];
  user = ensureServiceUser('skep-proxy', 'for the proxy');
  proxy = this.#open();

  get masterPid(): number | undefined {
    return readPidFile(join(this.runDir, 'proxy.pid'))?.pid;
  }

  apply(next: ProxyAssignment | undefined, caPem = ''): Promise<void> {
    return this.proxy.follow(
      () => next,
      () => Promise.resolve(caPem),
    );
  }

  /** Replaces the {@link NodeProxy}, as a restart of swarmd does. */
  async restartAgent(): Promise<void> {
    await this.proxy.close();
    this.proxy = this.#open();
  }

  log(name: string): string {
    return readFileSync(join(this.root, name), 'utf8');
  }

  async remove(): Promise<void> {
    await this.proxy.remove();
    await this.proxy.close();
    rmSync(this.root, { recursive: true });
  }

  #open(): NodeProxy {
    chmodSync(this.root, 0o755);
    return new NodeProxy({
      runDir: this.runDir,
      logDir: this.root,
      user: () => this.user,
      adopt: () => undefined,
      conditions: {
        set: (kind, params) => {
          const others = this.conditions.filter((condition) => condition.kind !== kind);
          this.conditions = params === undefined ? others : [...others, { kind, params }];
        },
      },
      timers: processTimers,
      log: pino({ level: 'warn' }, { write: (line) => void this.warnings.push(line) }),
    });
  }
}
