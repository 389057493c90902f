import { SwarmError, formatBytes } from '@skep/kernel';

import { ago, note, print, printList } from '../../terminal/output.ts';
import type { BuildLine } from '../build/build.ts';
import { collect, type Command } from '../command.ts';
import { selectsNodes, printHostList, type ResourceKind, type NodeOptions } from './cluster-lists.ts';
import { registerImageLoad } from './image-load.ts';
import { shortDigest } from './image-names.ts';
import { registerImagePush } from './image-push.ts';

/** Describes a command group for a local engine resource. The paths belong to the Docker Engine API. */
interface EngineResource {
  readonly kind: ResourceKind;
  readonly description: string;
  readonly examples: { readonly ls: readonly string[]; readonly inspect: string; readonly rm: string };
  readonly listPath: string;
  readonly header: readonly string[];
  readonly row: (item: Record<string, unknown>) => readonly string[];
  /** Whether `ls` accepts names and shows which nodes have them. */
  readonly isFoundByName?: true;
}

const text = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : '';
const first = (value: unknown): string => (Array.isArray(value) ? text(value[0]) : '');
const all = (value: unknown): string => (Array.isArray(value) ? value.map(text).join(', ') : '');
const hexId = (value: unknown): string => shortDigest(text(value));
const when = (value: unknown): string => (typeof value === 'number' ? ago(value * 1000, Date.now()) : '');

const CONTAINERS: EngineResource = {
  kind: 'container',
  description: 'manage the containers on this host, including those of tasks',
  examples: {
    ls: ['swarm container ls', 'swarm container ls --all-nodes'],
    inspect: 'swarm container inspect scratch',
    rm: 'swarm container rm --force scratch',
  },
  listPath: '/containers/json?all=1',
  header: ['ID', 'NAME', 'IMAGE', 'STATUS', 'CREATED'],
  row: (item) => [
    hexId(item['Id']),
    first(item['Names']).replace(/^\//, ''),
    text(item['Image']),
    text(item['Status']),
    when(item['Created']),
  ],
};

const IMAGES: EngineResource = {
  kind: 'image',
  description: 'manage the images on this host',
  examples: {
    ls: ['swarm image ls', 'swarm image ls --all-nodes', 'swarm image ls shop:2'],
    inspect: 'swarm image inspect shop:2',
    rm: 'swarm image rm shop:2',
  },
  listPath: '/images/json',
  header: ['ID', 'REFERENCE', 'SIZE', 'CREATED'],
  row: (item) => [
    hexId(item['Id']),
    all(item['RepoTags']),
    formatBytes(Number(item['Size'])),
    when(item['Created']),
  ],
  isFoundByName: true,
};

/** Registers `swarm container` and `swarm image`. The Docker CLI covers the other engine commands. */
export function registerEngine(program: Command): void {
  registerResource(program, CONTAINERS);
  const image = registerResource(program, IMAGES);
  registerImagePull(image);
  registerImagePush(image);
  registerImageLoad(image);
}

function registerResource(program: Command, resource: EngineResource): Command {
  const command = program.command(resource.kind).description(resource.description);
  const pathOf = (name: string): string => `/${resource.kind}s/${encodeURIComponent(name)}`;
  command
    .command(resource.isFoundByName === true ? 'ls [name...]' : 'ls')
    .description(
      `list the ${resource.kind}s on this host or on other nodes` +
        (resource.isFoundByName === true ? '; with a name, show which nodes have the image' : ''),
    )
    .examples(...resource.examples.ls)
    .option('--all-nodes', `list the ${resource.kind}s on all nodes`)
    .option('--node <name>', `list the ${resource.kind}s on this node (repeatable)`, collect)
    .listOptions()
    .handle<NodeOptions>(async ({ connection, options, args }) => {
      if (selectsNodes(options) || args.length > 0) {
        await printHostList(connection.client, resource.kind, { options, names: args });
        return;
      }
      const items = (await connection.engine('GET', resource.listPath)) as Record<string, unknown>[];
      printList(
        { items, header: resource.header, row: resource.row, id: (item) => hexId(item['Id']) },
        options,
      );
    });
  command
    .command('inspect <name...>')
    .description(`show detailed information on ${resource.kind}s`)
    .examples(resource.examples.inspect)
    .handleInspect((connection, name) => connection.engine('GET', `${pathOf(name)}/json`));
  command
    .command('rm <name...>')
    .description(`remove ${resource.kind}s`)
    .examples(resource.examples.rm)
    .option('-f, --force', `remove the ${resource.kind} even if it is in use`)
    .handleRemove((connection, name, { force }) =>
      connection.engine('DELETE', `${pathOf(name)}?force=${String(force === true)}`),
    );
  return command;
}

function registerImagePull(image: Command): void {
  image
    .command('pull <image>')
    .description('pull an image to this host (nodes pull the images of their tasks automatically)')
    .examples('swarm image pull nginx:1.28')
    .option('--platform <platform>', 'platform to pull, such as linux/amd64')
    .option('-q, --quiet', 'suppress progress output')
    .handle<{ platform?: string; quiet?: boolean }>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const { platform } = options;
      const query = new URLSearchParams({
        ...imageQuery(name),
        ...(platform === undefined ? {} : { platform }),
      });
      const lines = await connection.engineStream(`/images/create?${query.toString()}`, undefined);
      for await (const { status, id, progressDetail, errorDetail } of lines as AsyncIterable<BuildLine>) {
        if (errorDetail !== undefined) {
          throw new SwarmError('failed_precondition', `${name}: ${errorDetail.message}`);
        }
        if (options.quiet !== true && status !== undefined && progressDetail?.current === undefined) {
          note(`${id === undefined ? '' : `${id}: `}${status}`);
        }
      }
      print(name);
    });
}

/** Splits `registry:5000/web:1.2` into Docker API parameters. The default tag is `latest`. */
export function imageQuery(image: string): { fromImage: string; tag?: string } {
  const [, name = image, tag = 'latest'] = /^(.*?)(?::([^:/@]+))?$/.exec(image) ?? [];
  return image.includes('@') ? { fromImage: image } : { fromImage: name, tag };
}
