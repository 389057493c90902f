import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { ServiceSpec } from '@skep/model';
import { secretVariableOf } from '@skep/model/secret-variables';

import { bytesText } from '../../edit/changes/value-text.ts';
import { optionText } from '../../edit/service/option-text.ts';
import { OPTIONS } from '../../edit/service/spec-options.ts';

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
  const { name, options = {} } = mount.volume?.driver ?? {};
  const { sizeBytes, mode } = mount.tmpfs ?? {};
  const settings = {
    'bind-propagation': mount.bind?.propagation,
    'tmpfs-size': sizeBytes === undefined ? undefined : bytesText(sizeBytes),
    'tmpfs-mode': mode?.toString(8),
    'volume-driver': name,
  };
  const fields = [
    `type=${mount.type}${source},target=${mount.target}`,
    ...(mount.readOnly === true ? ['readonly'] : []),
    ...Object.entries(settings).flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${value}`])),
    // The flag is a CSV record, and the options of NFS contain commas.
    ...Object.entries(options).map((pair) => `"volume-opt=${pair.join('=').replaceAll('"', '""')}"`),
  ];
  return `--mount ${shellQuoteIfNeeded(fields.join(','))}`;
}

function networkOption(name: string, aliases: readonly string[] = []): string {
  return aliases.length === 0 ? name : [`name=${name}`, ...aliases].join(',alias=');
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
    bytes === undefined ? [] : [`--${name}-memory ${bytesText(bytes)}`];
  const cpu = (name: string, nanos: number | undefined) =>
    nanos === undefined ? [] : [`--${name}-cpu ${String(nanos / 1e9)}`];
  return [
    ...memory('limit', limits?.memoryBytes),
    ...cpu('limit', limits?.nanoCpus),
    ...memory('reserve', reservations?.memoryBytes),
    ...cpu('reserve', reservations?.nanoCpus),
  ];
}

function optionFlags(spec: ServiceSpec): readonly string[] {
  return OPTIONS.flatMap(([, option]) => {
    const text = optionText(option, spec);
    if (option.flag === undefined || text === '') {
      return [];
    }
    const flag = `--${option.flag}`;
    return option.kind === 'flag'
      ? [flag]
      : text.split('\n').map((line) => `${flag} ${shellQuoteIfNeeded(line)}`);
  });
}

function processOptions({ container, restart }: ServiceSpec['task']): readonly string[] {
  const [test, command] = container.healthcheck?.test ?? [];
  const values = {
    entrypoint: container.command?.map((word) => shellQuoteIfNeeded(word)).join(' '),
    user: container.user,
    'health-cmd': test === 'CMD-SHELL' ? command : undefined,
    'restart-condition': restart?.condition,
  };
  return [
    ...Object.entries(values).flatMap(([flag, value]) =>
      value === undefined ? [] : [`--${flag} ${shellQuoteIfNeeded(value)}`],
    ),
    ...(test === 'NONE' ? ['--no-healthcheck'] : []),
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
      networks?.map(({ target, aliases }) => networkOption(target, aliases)),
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
    ...processOptions(spec.task),
    ...optionFlags(spec),
    shellQuoteIfNeeded(container.image),
    ...(container.args ?? []).map(shellQuoteIfNeeded),
  ];
  return args.join(' ');
}
