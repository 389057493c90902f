import { defined } from '@skep/kernel';
import type { ContainerSpec, OneOffOptions, Service, TaskSpec } from '@skep/model';
import { secretVariableOf } from '@skep/model/secret-variables';

/** The container label that names the service of a one-off task. */
export const ONE_OFF_LABEL = 'skep.one-off';

/**
 * Returns the spec of a one-off task: the service's, without anything that attracts traffic or supervises a server.
 * It reserves no CPU or memory, so it fits on the node of the service's task and never blocks a replacement.
 */
export function oneOffSpecOf({ spec }: Service, options: OneOffOptions): TaskSpec {
  const { container, resources, networks, placement } = spec.task;
  const generic = resources?.reservations?.generic;
  return defined<TaskSpec>({
    container: containerOf(container, spec.name, options),
    resources: resources && defined({ limits: resources.limits, reservations: generic && { generic } }),
    networks: networks?.map(({ target, driverOpts }) => defined({ target, driverOpts })),
    placement,
    // The output may be a database dump or a secret. Only the client gets it.
    logDriver: { name: 'none' },
  });
}

function containerOf(base: ContainerSpec, serviceName: string, options: OneOffOptions): ContainerSpec {
  const { hostname: _hostname, domainname: _domainname, hooks: _hooks, labels = {}, ...container } = base;
  const { cmd = [], entrypoint } = options;
  const overridden = new Set(options.env?.map((line) => line.split('=', 1)[0]));
  const defaultArgs = entrypoint === undefined ? container.args : undefined;
  return defined<ContainerSpec>({
    ...container,
    // As in Docker, one empty word removes the entrypoint of the image.
    command: entrypoint?.length === 0 ? [''] : (entrypoint ?? container.command),
    args: cmd.length > 0 ? cmd : defaultArgs,
    // A secret variable would take precedence over the variable of the request.
    secrets: container.secrets?.filter(({ file }) => !overridden.has(secretVariableOf(file.name))),
    user: options.user ?? container.user,
    dir: options.workingDir ?? container.dir,
    tty: options.tty === true,
    openStdin: true,
    // Process 1 ignores the signals that it has no handler for, including Ctrl-C.
    init: options.init ?? container.init ?? true,
    healthcheck: { test: ['NONE'] },
    labels: {
      // Proxies and monitors discover containers by their labels.
      ...Object.fromEntries(Object.entries(labels).filter(([key]) => isKept(key))),
      'traefik.enable': 'false',
      [ONE_OFF_LABEL]: serviceName,
    },
  });
}

/** Backup hooks belong to the service's program, which a one-off task does not run. */
const isKept = (key: string): boolean => key.startsWith('skep.') && !key.startsWith('skep.backup');
