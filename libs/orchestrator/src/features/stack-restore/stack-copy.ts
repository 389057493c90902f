import { defined } from '@skep/kernel';
import {
  DATA_DIRECTORIES_LABEL,
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  dataDirectoryOf,
  dataSourcesOf,
  formatDataDirectories,
  formatDataSources,
  formatStartAfter,
  normalizeHostPath,
  startAfterOf,
  parseSidecarNetwork,
  sidecarNetwork,
  type Labels,
  type Mount,
  type NetworkSpec,
  type ServiceSpec,
  type StackDefinition,
  type TaskSpec,
} from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { ReadTx } from '@skep/store';

import { isHarmlessBind, isWithin, withoutHostAccess } from './isolation.ts';
import { belongsTo, withReferences, type Omission } from './saved-stack.ts';

/** Labels that attract traffic, or that depend on it. */
const TRAFFIC_LABEL = /^(?:skep\.(?:domain|takeover|mesh\.|autoscale)|traefik\.|caddy(?:[._]|$))/;

/** Converts a stack to a copy under another name, which shares no data, network, port or domain with it. */
export class StackCopy {
  readonly omitted: Omission[] = [];
  readonly definition: StackDefinition;
  readonly #source: StackDefinition;
  readonly #from: string;
  readonly #to: string;
  /** The data directories of the original, outermost first. */
  readonly #directories: readonly string[];

  constructor(source: StackDefinition, from: string, to: string) {
    this.#source = source;
    this.#from = from;
    this.#to = to;
    this.#directories = source.services.flatMap(({ spec }) => directoriesOf(spec)).sort();
    const payloads = (all: StackDefinition['secrets']): StackDefinition['secrets'] =>
      all.map(({ spec, data }) => ({ data, spec: belongsTo(from, spec) ? this.#adopt(spec) : spec }));
    // The Compose file stays behind, because it has the ports and the volume names of the original.
    this.definition = {
      isQuarantined: true,
      services: source.services.map((service) => ({ ...service, spec: this.#service(service.spec) })),
      networks: source.networks.map((spec) => this.#network(spec)),
      secrets: payloads(source.secrets),
      configs: payloads(source.configs),
    };
  }

  /** The separators differ, so that `shop_data` and an external `data` get different names. */
  nameOf(name: string): string {
    return name.startsWith(`${this.#from}_`)
      ? this.#to + name.slice(this.#from.length)
      : `${this.#to}-${name}`;
  }

  /** Returns the place of a path in the copy of its data directory, which is next to the original. */
  pathOf(path: string): string | undefined {
    const directory = this.#directories.find((each) => isWithin(path, each));
    return directory && `${directory}.skep-${this.#to}${normalizeHostPath(path).slice(directory.length)}`;
  }

  #omit(kind: Omission['kind'], name: string, reason: string): [] {
    this.omitted.push({ kind, name, reason });
    return [];
  }

  #adopt<S extends Pick<ServiceSpec, 'name' | 'labels'>>(spec: S): S {
    return { ...spec, name: this.nameOf(spec.name), labels: { ...spec.labels, [STACK_LABEL]: this.#to } };
  }

  #network(spec: NetworkSpec): NetworkSpec {
    const { name, labels, internal, attachable, ipv6, driverOpts } = spec;
    if (!belongsTo(this.#from, spec)) {
      this.#omit('network', name, `it is external; the copy uses the new network ${this.nameOf(name)}`);
    }
    const encryption = isEncryptedNetwork(driverOpts) ? { encrypted: '' } : undefined;
    return this.#adopt(
      defined<NetworkSpec>({
        name,
        labels,
        internal,
        attachable,
        ipv6,
        driver: 'overlay',
        driverOpts: encryption,
      }),
    );
  }

  #service(original: ServiceSpec): ServiceSpec {
    const spec = withReferences(original, (kind, { name }) => {
      const payload =
        kind === 'network' ? undefined : this.#source[`${kind}s`].find((each) => each.spec.name === name);
      return payload !== undefined && belongsTo(this.#from, payload.spec) ? this.nameOf(name) : name;
    });
    const { name, endpoint, task } = spec;
    for (const { publishedPort = 0, targetPort, protocol } of endpoint?.ports ?? []) {
      this.#omit(
        'port',
        `${String(publishedPort || targetPort)}/${protocol} of ${name}`,
        'a copy publishes no ports',
      );
    }
    for (const option of Object.keys(task.container.hostAccess ?? {}).filter((key) => key !== 'gpus')) {
      this.#omit('host-access', `${option} of ${name}`, 'it could reach the data of the original');
    }
    const container = defined<TaskSpec['container']>({
      ...withoutHostAccess(task.container),
      labels: this.#labels(name, task.container.labels),
      mounts: task.container.mounts?.flatMap((mount) => this.#mount(name, mount)),
    });
    return defined<ServiceSpec>({
      ...spec,
      name: this.nameOf(name),
      labels: this.#serviceLabels(spec),
      endpoint: endpoint && defined({ mode: endpoint.mode }),
      task: defined({ ...task, container, networks: this.#attachments(spec) }),
    });
  }

  /** On the private networks of the copy, the name of an original service resolves to its copy. */
  #attachments({ name, task }: ServiceSpec): TaskSpec['networks'] {
    return task.networks?.flatMap(({ target, aliases = [], ipv4Address }) => {
      if (ipv4Address !== undefined) {
        this.#omit('network', `address ${ipv4Address} of ${name}`, 'the copy has other subnets');
      }
      if (this.#source.networks.some((network) => network.name === target)) {
        return { target: this.nameOf(target), aliases: [...new Set([...aliases, name])] };
      }
      const service = parseSidecarNetwork(target);
      if (service !== undefined) {
        return { target: sidecarNetwork(this.nameOf(service)) };
      }
      return target === 'none'
        ? { target }
        : this.#omit('network', `${target} of ${name}`, 'the original uses it');
    });
  }

  #labels(service: string, labels: Labels = {}): Labels {
    const dropped = Object.keys(labels).filter((key) => TRAFFIC_LABEL.test(key));
    if (dropped.length > 0) {
      this.#omit('label', `${dropped.join(', ')} of ${service}`, 'a copy receives no traffic');
    }
    const kept = Object.entries(labels).filter(
      ([key]) => key !== FILE_DIGEST_LABEL && !dropped.includes(key),
    );
    return { ...Object.fromEntries(kept), [STACK_LABEL]: this.#to };
  }

  #serviceLabels(spec: ServiceSpec): Labels {
    const after = startAfterOf(spec.labels)
      .filter(({ service }) => this.#source.services.some((each) => each.spec.name === service))
      .map((each) => ({ ...each, service: this.nameOf(each.service) }));
    const directories = this.#directories.filter((directory) =>
      bindSourcesOf(spec).some((source) => isWithin(source, directory)),
    );
    const paths = [...new Set(directories)].flatMap((directory) => this.pathOf(directory) ?? []);
    const sources = dataSourcesOf(spec.labels).flatMap(({ path, directory: original }) => {
      const directory = this.pathOf(original);
      return directory === undefined ? [] : { path, directory };
    });
    const replaced: Labels = {
      [START_AFTER_LABEL]: formatStartAfter(after),
      [DATA_DIRECTORIES_LABEL]: formatDataDirectories(paths),
      [DATA_SOURCES_LABEL]: formatDataSources(sources),
    };
    const labels = Object.entries({ ...this.#labels(spec.name, spec.labels), ...replaced });
    return Object.fromEntries(labels.filter(([key]) => replaced[key] !== ''));
  }

  #mount(service: string, mount: Mount): Mount | [] {
    const { type, source = '' } = mount;
    if (type === 'tmpfs') {
      return mount;
    }
    if (type === 'volume') {
      // Driver options can name the storage of the original.
      const { driver: _driver, ...volume } = mount.volume ?? {};
      const named = source === '' ? mount : { ...mount, source: this.nameOf(source) };
      return { ...named, volume: { ...volume, labels: { ...volume.labels, [STACK_LABEL]: this.#to } } };
    }
    const path = this.pathOf(source);
    if (path !== undefined) {
      return { ...mount, source: path, bind: { ...mount.bind, createMountpoint: true } };
    }
    return isHarmlessBind(mount, this.#directories)
      ? mount
      : this.#omit(
          'mount',
          `${source} of ${service}`,
          'the copy would share this host path with the original',
        );
  }
}

/** Returns the labels of a volume that a transfer restores. The volume of a copy or a preview belongs to that stack. */
export function restoredLabels(tx: ReadTx, transferId: string, labels: Labels): Labels {
  const { groupId = '' } = tx.get('volumeTransfer', transferId) ?? {};
  const restore = tx.get('stackRestore', groupId);
  const preview = tx.list('preview').find(({ seed }) => seed?.groupId === groupId);
  const stack = restore?.stack === restore?.sourceStack ? preview?.id : restore?.stack;
  return stack === undefined ? labels : { ...labels, [STACK_LABEL]: stack };
}

const bindSourcesOf = ({ task }: ServiceSpec): string[] =>
  (task.container.mounts ?? []).flatMap(({ type, source = '' }) => (type === 'bind' ? source : []));

const directoriesOf = (spec: ServiceSpec): string[] =>
  bindSourcesOf(spec).flatMap((source) => dataDirectoryOf(source, spec.labels) ?? []);
