import { defined } from '@skep/kernel';
import { STACK_LABEL, type ContainerSpec } from '@skep/model';

import { runImageOf } from '../builds/built-images.ts';
import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { toRecord } from '../shape/scalars.ts';
import { toEnvironment, toLabels } from './environment.ts';
import { toHooks } from './hooks.ts';
import { toHostAccess } from './host-access.ts';
import { toMounts } from './mounts.ts';
import { payloadReferences } from './payloads.ts';
import { toSecurity } from './security-options.ts';
import type { StackContext } from './stack-context.ts';
import { toTuning } from './tuning.ts';

export function toContainer(key: string, service: ComposeService, context: StackContext): ContainerSpec {
  const path: DocumentPath = ['services', key];
  const { mounts, imageMounts, bundled } = toMounts(service, path, context);
  const { privileges, confinement } = toSecurity(service, path, context);
  const labels = toLabels(service, path, context);
  const { env, secrets: variables } = toEnvironment(service, path, context);
  const { secrets = [], configs } = payloadReferences(service, path, context, bundled);
  return defined({
    image: runImageOf(key, service, context),
    labels: { ...labels, [STACK_LABEL]: context.stackName },
    command: service.entrypoint,
    args: service.command,
    hostname: service.hostname,
    domainname: service.domainname,
    env,
    dir: service.working_dir,
    user: service.user,
    groups: service.group_add,
    tty: service.tty,
    openStdin: service.stdin_open,
    readOnly: service.read_only,
    stopSignal: service.stop_signal,
    stopGracePeriodNs: service.stop_grace_period,
    healthcheck: toHealthcheck(service),
    mounts,
    imageMounts,
    hosts: toHosts(service, path, context),
    dns:
      (service.dns ?? service.dns_search ?? service.dns_opt)
        ? defined({ nameservers: service.dns, search: service.dns_search, options: service.dns_opt })
        : undefined,
    secrets: secrets.length + variables.length === 0 ? undefined : [...secrets, ...variables],
    configs,
    init: service.init,
    sysctls: service.sysctls === undefined ? undefined : toRecord(service.sysctls),
    capabilityAdd: service.cap_add,
    capabilityDrop: service.cap_drop,
    ulimits: toUlimits(service),
    privileges,
    hostAccess: toHostAccess(service, path, context, confinement),
    tuning: toTuning(service),
    hooks: toHooks(service, path, context),
  });
}

function toHealthcheck({ healthcheck }: ComposeService): ContainerSpec['healthcheck'] {
  if (healthcheck === undefined) {
    return undefined;
  }
  const test = typeof healthcheck.test === 'string' ? ['CMD-SHELL', healthcheck.test] : healthcheck.test;
  return defined({
    test: healthcheck.disable === true ? ['NONE'] : test,
    intervalNs: healthcheck.interval,
    timeoutNs: healthcheck.timeout,
    retries: healthcheck.retries,
    startPeriodNs: healthcheck.start_period,
    startIntervalNs: healthcheck.start_interval,
  });
}

/** Converts `name=address` and `name:address` to /etc/hosts lines. An IPv6 address may be in brackets. */
function toHosts(
  { extra_hosts: hosts }: ComposeService,
  path: DocumentPath,
  { report }: StackContext,
): string[] | undefined {
  return hosts?.flatMap((line, index) => {
    const split = line.search(/[:=]/);
    if (split < 1) {
      report({
        severity: 'warning',
        path: [...path, 'extra_hosts', index],
        message: `"${line.slice(0, 80)}" is ignored; write name=address`,
      });
      return [];
    }
    return line
      .slice(split + 1)
      .split(',')
      .map((address) => `${address.replace(/^\[(.*)\]$/, '$1')} ${line.slice(0, split)}`);
  });
}

function toUlimits({ ulimits }: ComposeService): ContainerSpec['ulimits'] {
  return ulimits === undefined
    ? undefined
    : [...ulimits].map(([name, { soft, hard }]) => ({
        name,
        soft: soft ?? hard ?? 0,
        hard: hard ?? soft ?? 0,
      }));
}
