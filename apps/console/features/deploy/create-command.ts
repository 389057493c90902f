import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { ServiceSpec } from '@skep/model';
import { secretVariableOf } from '@skep/model/secret-variables';

type Ports = NonNullable<NonNullable<ServiceSpec['endpoint']>['ports']>;
type Mounts = NonNullable<ServiceSpec['task']['container']['mounts']>;

function portOption(port: Ports[number]): string {
  const target = String(port.targetPort);
  if (port.hostIp !== undefined) {
    const address = port.hostIp.includes(':') ? `[${port.hostIp}]` : port.hostIp;
    const suffix = port.protocol === 'tcp' ? '' : `/${port.protocol}`;
    return `--publish ${shellQuoteIfNeeded(`${address}:${String(port.publishedPort ?? '')}:${target}${suffix}`)}`;
  }
  if (port.publishMode === 'host') {
    const protocol = port.protocol === 'tcp' ? '' : `,protocol=${port.protocol}`;
    return `--publish mode=host,published=${String(port.publishedPort ?? '')},target=${target}${protocol}`;
  }
  const published = port.publishedPort === undefined ? '' : `${String(port.publishedPort)}:`;
  return `--publish ${published}${target}${port.protocol === 'tcp' ? '' : `/${port.protocol}`}`;
}

function mountOption(mount: Mounts[number]): string {
  const source = mount.source === undefined ? '' : `,source=${mount.source}`;
  return `--mount ${shellQuoteIfNeeded(`type=${mount.type}${source},target=${mount.target}${mount.readOnly === true ? ',readonly' : ''}`)}`;
}

function secretOption(name: string, target: string): string {
  const variable = secretVariableOf(target);
  if (variable !== undefined) {
    return `${name},type=env,target=${variable}`;
  }
  return target === name ? name : `source=${name},target=${target}`;
}

function modeOptions(mode: ServiceSpec['mode']): readonly string[] {
  if (mode.type !== 'replicated') {
    return [`--mode ${mode.type}`];
  }
  return mode.replicas !== 1 ? [`--replicas ${String(mode.replicas)}`] : [];
}

function resourceOptions(resources: ServiceSpec['task']['resources']): readonly string[] {
  const { limits, reservations } = resources ?? {};
  const memory = (name: string, bytes: number | undefined) =>
    bytes === undefined ? [] : [`--${name}-memory ${String(bytes)}`];
  const cpu = (name: string, nanos: number | undefined) =>
    nanos === undefined ? [] : [`--${name}-cpu ${String(nanos / 1e9)}`];
  return [
    ...memory('limit', limits?.memoryBytes),
    ...cpu('limit', limits?.nanoCpus),
    ...memory('reserve', reservations?.memoryBytes),
    ...cpu('reserve', reservations?.nanoCpus),
  ];
}

/** Builds the equivalent `swarm service create` command. It omits fields that have no flag. */
export function serviceCreateCommand(spec: ServiceSpec): string {
  const { container, placement, resources, networks } = spec.task;
  const each = (option: string, values: readonly string[] | undefined) =>
    (values ?? []).map((value) => `--${option} ${shellQuoteIfNeeded(value)}`);
  const args = [
    'swarm service create',
    `--name ${shellQuoteIfNeeded(spec.name)}`,
    ...modeOptions(spec.mode),
    ...(spec.endpoint?.ports ?? []).map(portOption),
    ...each(
      'label',
      Object.entries(spec.labels ?? {}).map(([key, value]) => `${key}=${value}`),
    ),
    ...each('env', container.env),
    ...each(
      'network',
      networks?.map(({ target }) => target),
    ),
    ...each('constraint', placement?.constraints),
    ...resourceOptions(resources),
    ...(container.mounts ?? []).map(mountOption),
    ...each(
      'secret',
      container.secrets?.map(({ secretName, file }) => secretOption(secretName, file.name)),
    ),
    ...each(
      'config',
      container.configs?.map(({ configName }) => configName),
    ),
    shellQuoteIfNeeded(container.image),
    ...(container.args ?? []).map(shellQuoteIfNeeded),
  ];
  return args.join(' ');
}
