import type { Client, ContainerView, ImageView, MissingNode } from '@skep/contract';
import { formatBytes } from '@skep/kernel';

import { ago, note, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import { matchesImage, shortDigest, ambiguousTagWarnings } from './image-names.ts';

export interface NodeOptions extends ListOptions {
  readonly allNodes?: boolean;
  readonly node?: readonly string[];
}

/** Whether the flags select nodes instead of the local host. */
export function selectsNodes({ allNodes, node }: NodeOptions): boolean {
  return allNodes === true || node !== undefined;
}

export type ResourceKind = 'container' | 'image';

/** Lists the containers or images on nodes, and warns about nodes that did not respond. `names` filters images. */
export async function printHostList(
  client: Client,
  kind: ResourceKind,
  { options, names }: { readonly options: NodeOptions; readonly names: readonly string[] },
): Promise<void> {
  const query = options.node === undefined ? {} : { node: [...options.node] };
  const missing = await PRINTERS[kind](client, query, options, names);
  for (const { node, reason } of missing) {
    note(`warning: node ${node} is not listed: ${reason}`);
  }
}

type Printer = (
  client: Client,
  query: { readonly node?: string[] },
  options: ListOptions,
  names: readonly string[],
) => Promise<readonly MissingNode[]>;

const PRINTERS: Readonly<Record<ResourceKind, Printer>> = {
  container: async (client, query, options) => {
    const { items, missing } = await client.call('listContainers', { query });
    const header = ['ID', 'NAME', 'NODE', 'IMAGE', 'STATE', 'OWNER', 'CREATED'];
    printList({ items, header, row: containerRow, id: ({ id }) => shortId(id) }, options);
    return missing;
  },
  image: async (client, query, options, names) => {
    const { items: all, missing } = await client.call('listImages', { query });
    const items =
      names.length === 0 ? all : all.filter((image) => names.some((name) => matchesImage(image, name)));
    const header = ['ID', 'REFERENCE', 'SIZE', 'NODES', 'SERVICES', 'REGISTRY', 'AMBIGUOUS'];
    printList({ items, header, row: imageRow, id: ({ id }) => shortDigest(id) }, options);
    for (const name of names.filter((each) => !items.some((image) => matchesImage(image, each)))) {
      note(`image ${name} not found on any node`);
    }
    if (options.format === 'table' && options.quiet !== true) {
      ambiguousTagWarnings(items).forEach(note);
    }
    return missing;
  },
};

function ownerOf({ task, compose }: ContainerView): string {
  if (task !== undefined) {
    return `service ${task.serviceName}`;
  }
  return compose === undefined ? '' : `compose ${compose.project}`;
}

function containerRow(container: ContainerView): string[] {
  const { id, name, node, image, state, exitCode, createdAtMs } = container;
  const shown = state === 'exited' ? `exited (${String(exitCode)})` : state;
  return [shortId(id), name, node, image, shown, ownerOf(container), ago(createdAtMs, Date.now())];
}

function imageRow(image: ImageView): string[] {
  const { id, tags, digests, sizeBytes, nodes, services, isInRegistry, ambiguousTags } = image;
  return [
    shortDigest(id),
    (tags.length > 0 ? tags : digests).join(', '),
    formatBytes(sizeBytes),
    nodes.map(({ node }) => node).join(', '),
    services.map(({ name }) => name).join(', '),
    isInRegistry === undefined ? '' : isInRegistry ? 'yes' : 'no',
    (ambiguousTags ?? []).join(', '),
  ];
}
