import { isDeepEqual } from '@skep/kernel';
import { STACK_LABEL, type ContainerSpec } from '@skep/model';

import { orOmit } from '../body.ts';
import { healthcheckFromDocker } from '../healthcheck.ts';
import { withoutComposeLabels, type Container, type Project } from './inspect.ts';
import { mountsOf } from './mounts.ts';
import { escapeTemplate, type ProjectService } from './project-service.ts';
import { tuningOf } from './resources.ts';
import { securityOf } from './security.ts';

const SECOND_NS = 1_000_000_000;

/** Converts the settings of a container that differ from those of its image. */
export function containerSpecOf(service: ProjectService, project: Project): ContainerSpec {
  const { container, image } = service;
  const { Config: config, HostConfig: host } = container;
  const changed = (field: 'User' | 'WorkingDir' | 'StopSignal'): string | undefined =>
    config[field] === image[field] ? undefined : config[field];
  const labels = withoutComposeLabels(config.Labels).filter(
    ([name, value]) => image.Labels?.[name] !== value,
  );
  const hostname = explicitHostname(container);
  return {
    image: config.Image,
    labels: { ...Object.fromEntries(labels), [STACK_LABEL]: project.name },
    ...commandOf(service),
    hostname,
    domainname: config.Domainname,
    env: environmentOf(service),
    dir: changed('WorkingDir'),
    user: changed('User'),
    groups: host.GroupAdd,
    tty: config.Tty,
    openStdin: config.OpenStdin,
    readOnly: host.ReadonlyRootfs,
    stopSignal: changed('StopSignal'),
    stopGracePeriodNs: stopGracePeriodOf(service),
    healthcheck: healthcheckOf(service),
    ...mountsOf(service, project),
    hosts: host.ExtraHosts?.map((entry) => entry.replace(/^([^:=]*)[:=]\[?(.*?)\]?$/, '$2 $1')).toSorted(),
    dns: (host.Dns ?? host.DnsSearch ?? host.DnsOptions) && {
      nameservers: host.Dns,
      search: host.DnsSearch,
      options: host.DnsOptions,
    },
    init: host.Init,
    sysctls: host.Sysctls,
    capabilityAdd: host.CapAdd,
    capabilityDrop: host.CapDrop,
    ulimits: host.Ulimits?.map(({ Name = '', Soft = 0, Hard = 0 }) => ({
      name: Name,
      soft: Soft,
      hard: Hard,
    })),
    ...securityOf(service),
    tuning: tuningOf(host),
  };
}

/** Whether a name is a short container ID. A container that a tool such as Watchtower recreated keeps an earlier one. */
export const isShortId = (name: string): boolean => /^[0-9a-f]{12}$/.test(name);

/** Docker's default hostname is the short ID, or the host's name in the host's network or UTS namespace. */
export function explicitHostname({ Config: config, HostConfig: host }: Container): string | undefined {
  const isInherited = host.NetworkMode === 'host' || host.UTSMode === 'host';
  return isInherited || isShortId(config.Hostname ?? '') ? undefined : config.Hostname;
}

/** An explicit entrypoint discards the image's command, so the arguments are then always explicit. */
function commandOf({ container, image }: ProjectService): Pick<ContainerSpec, 'command' | 'args'> {
  const { Entrypoint: written = [], Cmd: args } = container.Config;
  const entrypoint = isDeepEqual(written, ['']) ? [] : written;
  if (isDeepEqual(entrypoint, image.Entrypoint ?? [])) {
    if (isDeepEqual(args, image.Cmd)) {
      return {};
    }
    if (args !== undefined) {
      return { args };
    }
  }
  // Docker clients omit an empty list, so the command replaces a cleared entrypoint.
  return entrypoint.length === 0 ? { command: args } : { command: entrypoint, args };
}

/** Compose passes the variables in random order, so they are sorted. A name without a value unsets the variable. */
function environmentOf({ container, image, report }: ProjectService): string[] | undefined {
  const inherited = image.Env ?? [];
  const lines = (container.Config.Env ?? []).flatMap((line) => {
    if (line.includes('=')) {
      return inherited.includes(line) ? [] : [escapeTemplate(line)];
    }
    if (!inherited.some((other) => other.startsWith(`${line}=`))) {
      return [];
    }
    report.difference(
      `unsets the image's variable ${line}, which will be empty instead; set a value if the application needs one`,
    );
    return [`${line}=`];
  });
  return orOmit(lines.toSorted());
}

function healthcheckOf({ container, image }: ProjectService): ContainerSpec['healthcheck'] {
  const check = container.Config.Healthcheck;
  if (check === undefined || isDeepEqual(check, image.Healthcheck)) {
    return undefined;
  }
  return check.Test?.[0] === 'NONE' ? { test: ['NONE'] } : healthcheckFromDocker(check);
}

function stopGracePeriodOf({ container, report }: ProjectService): number | undefined {
  const seconds = container.Config.StopTimeout;
  if (seconds !== undefined && seconds < 0) {
    report.difference('has no stop timeout and will get the default of 10s; set stop_grace_period');
    return undefined;
  }
  return seconds === undefined ? undefined : seconds * SECOND_NS;
}
