import { hash } from 'node:crypto';

import { present } from '@skep/kernel';

import { HaproxyProcess } from '../haproxy/haproxy-process.ts';
import { ProxyFiles, certificateFile } from '../haproxy/proxy-files.ts';
import { RuntimeApi } from '../haproxy/runtime-api.ts';
import type { HaproxyPorts } from '../node-proxy.ts';
import { pemOf } from '../plan/certificate-list.ts';
import type { PlannedProxy } from '../plan/proxy-plan.ts';

/** No file or socket is ever opened there. */
export const FAKE_RUN_DIR = '/nonexistent/proxy';

const RESPONSES: readonly (readonly [command: string, response: string])[] = [
  ['new ssl cert', 'New empty certificate store'],
  ['set ssl cert', 'Transaction created'],
  ['commit ssl cert', 'Success!'],
  ['add ssl crt-list', 'Success!'],
  ['del ssl', 'deleted'],
  ['prepare map', 'New version created: 1'],
];

interface Server {
  readonly address: string;
  isEnabled: boolean;
}

/** An HAProxy in memory, without traffic. It keeps its servers, certificates and map, and counts what it is asked to do. */
export class FakeHaproxy implements HaproxyPorts {
  readonly counts = { commands: 0, reloads: 0, fileWrites: 0 };
  /** The hash of each certificate, by file name. */
  certificates = new Map<string, string>();
  /** The map, in pieces. */
  #map: string[] = [];
  #written: PlannedProxy | undefined;
  #servers: Map<string, Server> | undefined;
  readonly api: RuntimeApi = new RuntimeApi(FAKE_RUN_DIR);
  readonly files: ProxyFiles = new ProxyFiles(FAKE_RUN_DIR);
  readonly process: HaproxyProcess = new HaproxyProcess(
    { directory: FAKE_RUN_DIR, accessLog: '', errorLog: '' },
    this.api,
  );
  readonly findDaemon: HaproxyPorts['findDaemon'] = (name) => name;
  readonly findListeners: HaproxyPorts['findListeners'] = ({ settings }) =>
    Promise.resolve({
      http: { port: settings.httpPort, hasIpv6: false },
      https: { port: settings.httpsPort, hasIpv6: false },
    });

  constructor() {
    this.api.send = (command, payload) => Promise.resolve(this.#execute(command, payload));
    this.files.write = (planned) => {
      this.counts.fileWrites += 1;
      this.#written = { ...planned, plan: { ...planned.plan, servers: { ...planned.plan.servers } } };
    };
    this.files.writeRecord = () => undefined;
    this.files.prepareStart = () => undefined;
    this.files.removeAll = () => undefined;
    this.process.master.send = () => Promise.resolve('1 master');
    this.process.start = () => this.process.reload();
    this.process.reload = () => Promise.resolve().then(() => this.#load());
    this.process.stop = () => Promise.resolve((this.#servers = undefined));
    Object.defineProperties(this.process, {
      pid: { get: () => this.#servers && 1 },
      replacedProgram: { value: undefined },
    });
  }

  /** The targets of the enabled servers, as `backend address:port`, sorted. */
  get targets(): string[] {
    return [...(this.#servers ?? [])]
      .flatMap(([name, { address, isEnabled }]) =>
        isEnabled ? [`${name.split('/')[0] ?? ''} ${address}`] : [],
      )
      .sort();
  }

  /** The lines of the map, sorted. */
  get map(): string[] {
    return this.#map.flatMap((piece) => piece.trim().split('\n')).sort();
  }

  #load(): void {
    const { plan, lists, bundles } = present(this.#written, 'the configuration');
    this.counts.reloads += 1;
    this.certificates = new Map(
      [...bundles].map(([host, bundle]) => [certificateFile(host), hash('sha256', pemOf(bundle))]),
    );
    this.#map = [...plan.map, ...lists.lines()];
    this.#servers = new Map(
      Object.entries(plan.servers).flatMap(([backend, servers]) =>
        Object.entries(servers).map(([name, definition]) => [
          `${backend}/${name}`,
          { address: definition.split(' ', 1).join(''), isEnabled: true },
        ]),
      ),
    );
  }

  #store(command: string, payload: string): void {
    const file = command.slice(command.lastIndexOf(' ') + 1);
    if (command.startsWith('set ssl cert')) {
      this.certificates.set(file, hash('sha256', payload));
    } else if (command.startsWith('del ssl cert')) {
      this.certificates.delete(file);
    } else if (command.startsWith('prepare map')) {
      this.#map = [];
    } else if (command.startsWith('add map')) {
      this.#map.push(payload);
    }
  }

  #execute(command: string, payload = ''): string {
    this.counts.commands += 1;
    const [, verb, name = '', address = ''] =
      /(add|del|enable|disable) server (\S+) ?(\S*)/.exec(command) ?? [];
    const server = this.#servers?.get(name);
    if (verb === undefined) {
      this.#store(command, payload);
      return RESPONSES.find(([prefix]) => command.startsWith(prefix))?.[1] ?? '';
    }
    if (verb === 'add') {
      this.#servers?.set(name, server ?? { address, isEnabled: false });
      return server === undefined ? 'New server registered.' : 'Already exists a server with the same name';
    }
    if (server === undefined) {
      return 'No such server.';
    }
    server.isEnabled = verb === 'enable';
    if (verb === 'del') {
      this.#servers?.delete(name);
    }
    return '';
  }
}
