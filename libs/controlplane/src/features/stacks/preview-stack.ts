// A pull request controls its Compose file. This conversion keeps its stack away from all other stacks.
import type { StackSpecs } from '@skep/compose';
import { SwarmError, defined, formatDurationMs } from '@skep/kernel';
import {
  STACK_LABEL,
  START_AFTER_LABEL,
  dataDirectoryOf,
  dataSourcesOf,
  hostRequirementsOf,
  mapImages,
  qualifiedName,
  sidecarTargetOf,
  type Labels,
  type Mount,
  type NetworkSpec,
  type Preview,
  type PreviewSettings,
  type ServiceSpec,
} from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { MANUAL_SCHEDULE, SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { settingValue } from '@skep/model/settings';
import { SLEEP_LABEL } from '@skep/model/sleep';
import { sleepProblem } from '@skep/orchestrator/features/canary/strategy-rules';
import {
  generatedSecretPrefix,
  usersSecretOf,
  withUsers,
  type UsersSecret,
} from '@skep/orchestrator/features/previews/preview-access';
import {
  nameInPreview,
  previewLabelOf,
  previewSettingsOf,
} from '@skep/orchestrator/features/previews/preview-state';
import { withDependencies, withScrubMounts } from '@skep/orchestrator/features/previews/scrub-volumes';
import { expandsToQualifiedName } from '@skep/orchestrator/features/references/project-names';
import { withReferences } from '@skep/orchestrator/features/stack-restore/saved-stack';
import type { ReadTx } from '@skep/store';

import { previewHosts, withDefaultRoute, withPreviewRoutes } from './preview-routes.ts';
import { isManaged } from './qualify-stack.ts';

/** The labels that need replicas, several nodes or host paths, or that attract the traffic of other stacks. */
const DROPPED_LABEL =
  /^(?:skep\.(?:autoscale|takeover|mesh|standbys|failover|image|data-directories|data-sources|update\.(?!deadline))|traefik\.|caddy(?:[._]|$))/;
const TIME_ZONE_FILE = /^\/etc\/(?:localtime|timezone)$/;

const rejection = (message: string): SwarmError => new SwarmError('invalid_argument', message);

export const previewHostOf = (preview: Preview, { domain }: PreviewSettings): string =>
  `${previewLabelOf(preview)}.${domain}`;

/** Returns the repository of an image that is built for a preview, so that no two previews share a tag. */
export function previewImageOf({ id }: Preview, image: string): string {
  const slug = (image.toLowerCase().match(/[a-z0-9]+/g) ?? []).join('-');
  return image.startsWith(id) ? image : `${id}_${slug}`;
}

/** Converts the stack of a preview, and returns any other one unchanged. Converting twice changes nothing. */
export function asPreview<S extends StackSpecs>(tx: ReadTx, stack: S): S {
  const preview = tx.get('preview', stack.name);
  if (preview?.isAdmitted !== true) {
    return stack;
  }
  const settings = previewSettingsOf(tx, preview.source);
  if (settings === undefined || preview.removal !== undefined) {
    throw new SwarmError('cancelled', `preview ${preview.id} is being removed`);
  }
  return { ...stack, ...new PreviewConverter(tx, preview, settings, stack).convert() };
}

/** Leaves out the services that opt out, with their sidecars. No other service waits for them. */
function withoutSkipped(services: readonly ServiceSpec[]): ServiceSpec[] {
  const marked = services.filter(({ labels }) => settingValue(labels, 'skep.skip-previews') === 'true');
  const skipped = new Set(
    services
      .filter(({ name, task }) =>
        marked.some((each) => each.name === name || each.name === sidecarTargetOf(task)),
      )
      .map(({ name }) => name),
  );
  return services
    .filter(({ name }) => !skipped.has(name))
    .map((spec) => {
      const { [START_AFTER_LABEL]: text = '', ...labels } = spec.labels ?? {};
      const kept = text
        .split(',')
        .filter((each) => !skipped.has(each.trim().replace(/:.*/, '')))
        .join();
      return kept === text
        ? spec
        : { ...spec, labels: kept === '' ? labels : { ...labels, [START_AFTER_LABEL]: kept } };
    });
}

class PreviewConverter {
  readonly #tx: ReadTx;
  readonly #preview: Preview;
  readonly #settings: PreviewSettings;
  readonly #stack: StackSpecs;
  /** Until the personal data is removed, only the scrub service runs, and nothing has a domain. */
  readonly #isScrubbing: boolean;
  readonly #scrubService: string;
  readonly #users: UsersSecret | undefined;

  constructor(tx: ReadTx, preview: Preview, settings: PreviewSettings, stack: StackSpecs) {
    [this.#tx, this.#preview, this.#settings, this.#stack] = [
      tx,
      preview,
      settings,
      { ...stack, services: withoutSkipped(stack.services) },
    ];
    this.#isScrubbing = (preview.seed?.phase ?? 'ready') !== 'ready';
    this.#users = usersSecretOf(preview.id, settings);
    this.#scrubService = `${preview.id}_${settings.seed?.scrub?.service ?? ''}`;
  }

  convert(): Pick<StackSpecs, 'services' | 'networks' | 'secrets' | 'configs' | 'builds' | 'builtNames'> {
    const { networks, builds, builtNames } = this.#stack;
    const primary = previewHostOf(this.#preview, this.#settings);
    const kept = this.#isScrubbing ? this.#scrubServices() : withDefaultRoute(this.#stack.services, primary);
    const hosts = previewHosts(this.#isScrubbing ? [] : kept, primary);
    const isKept = (key: string): boolean => kept.some(({ name }) => name === `${this.#preview.id}_${key}`);
    const payloads = (kind: 'secret' | 'config'): StackSpecs['secrets'] =>
      this.#stack[`${kind}s`].map((each) =>
        isManaged(each) ? { ...each, name: this.#own(each.name) } : each,
      );
    const services = kept.map((spec) => this.#service(spec, hosts));
    return {
      services: withScrubMounts(services, this.#preview, this.#scrubService),
      networks: networks.map(({ key, spec }) => ({ key, isExternal: false, spec: this.#network(spec) })),
      secrets: this.#withUsersSecret(payloads('secret'), hosts.size > 0),
      configs: payloads('config'),
      builds: builds.filter(({ services }) => services.some(isKept)),
      builtNames: new Map([...builtNames].map(([key, name]) => [key, previewImageOf(this.#preview, name)])),
    };
  }

  #withUsersSecret(secrets: StackSpecs['secrets'], hasDomain: boolean): StackSpecs['secrets'] {
    const { id } = this.#preview;
    const { name = '', data } = this.#users ?? {};
    return [
      ...secrets.filter((each) => !each.name.startsWith(generatedSecretPrefix(id))),
      ...(data !== undefined && hasDomain ? [{ name, data, labels: { [STACK_LABEL]: id } }] : []),
    ];
  }

  #own(name: string): string {
    return nameInPreview(this.#tx, this.#preview, name);
  }

  #scrubServices(): ServiceSpec[] {
    const { phase, loader = '' } = this.#preview.seed ?? {};
    const kept = withDependencies(this.#stack.services, phase === 'loading' ? loader : this.#scrubService);
    if (kept.length === 0) {
      throw rejection(
        `the Compose file has no service ${this.#settings.seed?.scrub?.service ?? ''} for the scrub command; change the seed of the previews`,
      );
    }
    return kept;
  }

  /** Fixed subnets would overlap with those of production. */
  #network({ name, labels, internal, ipv6, driverOpts }: NetworkSpec): NetworkSpec {
    return defined<NetworkSpec>({
      name: this.#own(name),
      labels: { ...labels, [STACK_LABEL]: this.#preview.id },
      internal,
      ipv6,
      driver: 'overlay',
      driverOpts: isEncryptedNetwork(driverOpts) ? { encrypted: '' } : undefined,
    });
  }

  #reference(kind: 'secret' | 'config' | 'network', name: string): string {
    if (kind === 'network') {
      return this.#stack.networks.some(({ spec }) => spec.name === name) ? this.#own(name) : name;
    }
    if (this.#stack[`${kind}s`].some((each) => each.name === name && isManaged(each))) {
      return this.#own(name);
    }
    const { project } = this.#settings;
    const qualified = qualifiedName(project, name);
    const labels = this.#tx.byName(kind, qualified)?.spec.labels;
    if (this.#tx.byName(kind, qualified) === undefined || labels?.[STACK_LABEL] !== undefined) {
      throw rejection(
        `a preview can use only the external ${kind}s of project ${project}, which has no ${kind} ${name} outside its stacks; create it with "swarm --project ${project} ${kind} create"`,
      );
    }
    return qualified;
  }

  #service(original: ServiceSpec, hosts: ReadonlyMap<string, string>): ServiceSpec {
    const { name, mode, endpoint, task, ...rest } = withReferences(
      withUsers(original, undefined),
      (kind, each) => this.#reference(kind, each.name),
    );
    const labels = this.#labels(withPreviewRoutes(original, hosts));
    const container = {
      ...mapImages(task.container, (image) => this.#image(image)),
      labels: this.#labels(withPreviewRoutes({ ...original, labels: task.container.labels }, new Map())),
      mounts: task.container.mounts?.flatMap((mount) => this.#mount(mount, original)),
    };
    const spec = defined<ServiceSpec>({
      ...rest,
      name,
      labels,
      mode: mode.type === 'replicated' ? { ...mode, replicas: Math.min(1, mode.replicas) } : mode,
      endpoint: endpoint && defined({ mode: endpoint.mode }),
      task: defined({
        ...task,
        container: defined(container),
        networks: task.networks?.map(({ ipv4Address: _fixed, ...network }) => network),
      }),
    });
    const [access] = hostRequirementsOf(spec);
    if (access !== undefined) {
      throw rejection(
        `${name} ${access.what}, but previews get no host access; leave the service out with the label skep.skip-previews, or change it in a Compose file for previews (--path)`,
      );
    }
    return this.#withSleep(withUsers(spec, this.#users));
  }

  #withSleep(spec: ServiceSpec): ServiceSpec {
    const { sleepAfterMs } = this.#settings;
    return sleepAfterMs === 0 || this.#isScrubbing || sleepProblem(spec) !== undefined
      ? spec
      : { ...spec, labels: { [SLEEP_LABEL]: formatDurationMs(sleepAfterMs), ...spec.labels } };
  }

  #labels(labels: Labels): Labels {
    const kept = Object.fromEntries(Object.entries(labels).filter(([key]) => !DROPPED_LABEL.test(key)));
    return SCHEDULE_LABELS.cron in kept ? { ...kept, [SCHEDULE_LABELS.cron]: MANUAL_SCHEDULE } : kept;
  }

  #image(image: string): string {
    const [name = '', digest] = image.split('@');
    return digest !== undefined && [...this.#stack.builtNames.values()].includes(name)
      ? `${previewImageOf(this.#preview, name)}@${digest}`
      : image;
  }

  #mount(mount: Mount, { labels }: ServiceSpec): Mount | [] {
    const { type, source = '', target, readOnly } = mount;
    const volume = { labels: { [STACK_LABEL]: this.#preview.id } };
    if (type === 'volume') {
      // Driver options can name the storage of production.
      const { driver: _driver, ...options } = mount.volume ?? {};
      const isOwn = source === '' || expandsToQualifiedName(source);
      return {
        ...mount,
        ...(isOwn ? {} : { source: this.#own(source) }),
        volume: { ...options, labels: { ...options.labels, ...volume.labels } },
      };
    }
    if (type !== 'bind') {
      return mount;
    }
    if (dataDirectoryOf(source, labels) === undefined) {
      return TIME_ZONE_FILE.test(source) ? [] : mount;
    }
    const path = dataSourcesOf(labels).find(({ directory }) => directory === source)?.path ?? source;
    const name = `${this.#preview.id}_dir-${(path.match(/[\w]+/g) ?? []).join('-')}`;
    return defined<Mount>({ type: 'volume', source: name, target, readOnly, volume });
  }
}
