import { hash } from 'node:crypto';
import { chmodSync, chownSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { readTextIfPresent, removeTreeSync } from '@skep/io/fs';
import { tryParseJson } from '@skep/kernel';

import type { ServiceUser } from '../../process/service-user.ts';
import { renderBackends } from '../plan/backend-sections.ts';
import { digestOf, pemOf } from '../plan/certificate-list.ts';
import { section } from '../plan/config-section.ts';
import { CERTIFICATE_LIST_FILE, SOCKET_DIRECTORY } from '../plan/haproxy-config.ts';
import { MAP_FILE } from '../plan/http-rules.ts';
import { LATENCY_MAP, LATENCY_MAP_FILE } from '../plan/latency-rules.ts';
import { SCRIPT, SCRIPT_FILE } from '../plan/middleware-script.ts';
import type { Listeners } from '../plan/proxy-input.ts';
import type { PlannedProxy, ProxyPlan } from '../plan/proxy-plan.ts';
import { CA_FILE } from '../plan/servers.ts';

export const CONFIG_FILE = 'haproxy.cfg';
const CERTIFICATE_DIRECTORY = 'certificates';
/** The name has a version, because the next swarmd reads it. Without the file, it restarts the proxy. */
const RECORD_FILE = 'record-1.json';
/** HAProxy reads a CA file only at its start, and only if a server uses it. The console's servers may come later. */
const CA_SECTION = section('backend cluster-ca', [
  `server unused 127.0.0.1:1 disabled ssl verify required ca-file ${CA_FILE}`,
]);

/** A host name can be longer than a file name. */
export function certificateFile(host: string): string {
  return `${CERTIFICATE_DIRECTORY}/${hash('sha256', host).slice(0, 24)}.pem`;
}

/** The state of the running process. */
export interface AppliedState {
  readonly plan: ProxyPlan;
  /** Disabled servers, as `backend/server`, that still had connections. */
  readonly draining: readonly string[];
  /** The cluster's roots. HAProxy reads them only when it starts or reloads. */
  readonly caPem?: string;
}

/** What is known about the running process. */
export interface ProxyRecord {
  /** The ports that it holds. */
  readonly listeners?: Listeners | undefined;
  /** Absent during a change, and after one has failed. */
  readonly applied?: AppliedState | undefined;
}

/**
 * The proxy's directory. It is under the run root, so keys stay in memory. The files have the complete plan, as of
 * at most a second ago, so HAProxy can restart from them without a manager.
 * The proxy's user can read them, but not change them.
 */
export class ProxyFiles {
  readonly directory: string;
  /** The fingerprint of each file that this process wrote. */
  readonly #written = new Map<string, string>();

  constructor(directory: string) {
    this.directory = directory;
  }

  write(
    { plan, lists, bundles }: PlannedProxy,
    { user, caPem }: { readonly user: ServiceUser; readonly caPem: string },
  ): void {
    const isFirst = this.#written.size === 0;
    if (isFirst) {
      this.#createDirectories(user);
    }
    const hosts = [...bundles].map(([host, bundle]) => ({ host, bundle, file: certificateFile(host) }));
    const list = hosts.map(({ host, file }) => `${file} ${host}\n`).join('');
    const isListChanged = this.#written.get(CERTIFICATE_LIST_FILE) !== list;
    hosts.forEach(({ bundle, file }) => this.#put(file, digestOf(bundle), () => pemOf(bundle)));
    this.#put(CERTIFICATE_LIST_FILE, list);
    this.#put(CA_FILE, caPem);
    this.#put(SCRIPT_FILE, SCRIPT);
    this.#put(LATENCY_MAP_FILE, LATENCY_MAP);
    this.#put(MAP_FILE, plan.map.join('\n'), () => [...plan.map, ...lists.lines(), ''].join('\n'));
    const backends = renderBackends(plan.slots.capacity, plan.servers);
    this.#put(CONFIG_FILE, [plan.frontends, backends, caPem === '' ? '' : CA_SECTION].join('\n'));
    if (isListChanged) {
      this.#removeCertificatesExcept(new Set(hosts.map(({ file }) => file)));
    }
  }

  readRecord(): ProxyRecord {
    return tryParseJson(readTextIfPresent(join(this.directory, RECORD_FILE)) ?? '') ?? {};
  }

  writeRecord(record: ProxyRecord): void {
    this.#put(RECORD_FILE, JSON.stringify(record));
  }

  removeAll(): void {
    removeTreeSync(this.directory);
    this.#written.clear();
  }

  /** Grants access before a start. The user has new IDs if it was recreated, and could not replace the old sockets. */
  prepareStart(user: ServiceUser): void {
    removeTreeSync(join(this.directory, SOCKET_DIRECTORY));
    this.#createDirectories(user);
  }

  #createDirectories({ uid, gid }: ServiceUser): void {
    for (const [name, owner, mode] of [
      ['', 0, 0o750],
      [CERTIFICATE_DIRECTORY, 0, 0o750],
      [SOCKET_DIRECTORY, uid, 0o700],
    ] as const) {
      const path = join(this.directory, name);
      mkdirSync(path, { recursive: true, mode: 0o700 });
      chownSync(path, owner, gid);
      chmodSync(path, mode);
    }
  }

  /** Writes a file if its fingerprint has changed. By default, the fingerprint is the content. */
  #put(name: string, fingerprint: string, render = (): string => fingerprint): void {
    if (this.#written.get(name) !== fingerprint) {
      const path = join(this.directory, name);
      writeFileSync(`${path}.new`, render());
      // The directory keeps other users out. The mode must not depend on the umask.
      chmodSync(`${path}.new`, 0o644);
      renameSync(`${path}.new`, path);
      this.#written.set(name, fingerprint);
    }
  }

  #removeCertificatesExcept(kept: ReadonlySet<string>): void {
    for (const name of readdirSync(join(this.directory, CERTIFICATE_DIRECTORY))) {
      const file = `${CERTIFICATE_DIRECTORY}/${name}`;
      if (!kept.has(file)) {
        rmSync(join(this.directory, file), { force: true });
        this.#written.delete(file);
      }
    }
  }
}
