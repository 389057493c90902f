import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { ListenOptions } from 'node:net';
import { json } from 'node:stream/consumers';

interface PluginRequest {
  readonly Name: string;
  readonly ID: string;
  readonly Opts: Readonly<Record<string, string>>;
}

/** A volume plugin that keeps its volumes and mount IDs in memory, also across restarts. */
export class FakePlugin {
  readonly volumes = new Map<string, PluginRequest['Opts']>();
  readonly mounts = new Set<string>();
  /** Responses that replace the normal ones, by method. With `drop`, the request takes effect and gets no response. */
  readonly overrides = new Map<string, object | 'drop'>();
  scope = 'local';
  #server: Server | undefined;

  async start(address: ListenOptions): Promise<Server> {
    this.#server = createServer((request, response) => {
      void json(request).then((body) => {
        const method = request.url?.split('.')[1] ?? '';
        const override = this.overrides.get(method);
        const result = typeof override === 'object' ? override : this.#handle(method, body as PluginRequest);
        if (override === 'drop') {
          response.destroy();
        } else {
          response.writeHead('Err' in result ? 500 : 200).end(JSON.stringify(result));
        }
      });
    }).listen(address);
    await once(this.#server, 'listening');
    return this.#server;
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    await server?.[Symbol.asyncDispose]();
  }

  #handle(method: string, { Name, ID, Opts }: PluginRequest): object {
    switch (method) {
      case 'Activate':
        return { Implements: ['VolumeDriver'] };
      case 'Capabilities':
        return { Capabilities: { Scope: this.scope } };
      case 'List':
        return { Volumes: [...this.volumes.keys()].map((name) => ({ Name: name })) };
      case 'Create':
        this.volumes.set(Name, Opts);
        return {};
      default:
        return this.volumes.has(Name) ? this.#handleExisting(method, Name, ID) : { Err: 'no such volume' };
    }
  }

  #handleExisting(method: string, name: string, id: string): object {
    if (method === 'Mount') {
      this.mounts.add(id);
    } else if (method === 'Unmount' && !this.mounts.delete(id)) {
      return { Err: 'not mounted by this ID' };
    } else if (method === 'Remove') {
      this.volumes.delete(name);
    }
    return { Volume: { Name: name }, Mountpoint: `/mnt/${name}` };
  }
}
