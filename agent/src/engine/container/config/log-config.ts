import { SwarmError, errorMessage } from '@skep/kernel';
import {
  describeLogDriverProblem,
  logDriverProblem,
  effectiveLogDriver,
  type LogSettings,
} from '@skep/model';
import { ignoredLogOptions, withoutOptions } from '@skep/model/ignored-options';

import type { ContainerConfig, LoggingConfig } from '../../api/container-config.ts';
import { logAttributes, logTag, type LoggedContainer } from '../../api/log-attributes.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { isTaskContainer } from '../../volume/local/host-volumes.ts';

/** Each message carries the attributes, and must fit into one datagram. */
const ATTRIBUTES_BYTES_MAX = 32 * 1024;

/**
 * Applies the node's defaults and then the cluster's, and validates the result. The container keeps it.
 * @throws SwarmError `invalid_argument`
 */
export function withDefaultLogging(
  requested: ContainerConfig,
  { logging: node, clusterLogDriver }: Pick<EngineContext, 'logging' | 'clusterLogDriver'>,
): ContainerConfig {
  const config = isTaskContainer(requested) ? withoutIgnoredOptions(requested, node) : requested;
  const local = node === undefined ? config : { ...config, logging: resolveLogging(config.logging, node) };
  return { ...config, logging: resolveLogging(withClusterLogging(local, clusterLogDriver).logging) };
}

/** Managers validate only new specs. A stored spec may have an invalid option, and its tasks must still start. */
function withoutIgnoredOptions(config: ContainerConfig, node: EngineContext['logging']): ContainerConfig {
  const { driver = '', options = {} } = config.logging ?? {};
  const mode = driver === node?.driver ? node.options['mode'] : undefined;
  const ignored = ignoredLogOptions(driver, mode === undefined ? options : { mode, ...options });
  return ignored.length === 0
    ? config
    : { ...config, logging: { driver, options: withoutOptions(options, ignored) } };
}

/**
 * Applies the node's default driver and options, as Docker does: the default options apply to containers that use the
 * default driver, and the `cache-*` options to all.
 * @throws SwarmError `invalid_argument` for an unknown driver or an invalid option.
 */
export function resolveLogging(
  requested: LoggingConfig | undefined,
  defaults: Required<LoggingConfig> = { driver: 'json-file', options: {} },
): Required<LoggingConfig> {
  const driver = requested?.driver || defaults.driver;
  const own = requested?.options ?? {};
  const hasOwnAddress =
    own['syslog-address'] !== undefined && own['syslog-address'] !== defaults.options['syslog-address'];
  const isInherited = (name: string): boolean => {
    // The node's client certificate is for its own receiver. A service needs a permission to use it for another.
    const isForeign = hasOwnAddress && (name === 'syslog-tls-cert' || name === 'syslog-tls-key');
    const isUnusable = name === 'max-buffer-size' && own['mode'] === 'blocking';
    return name.startsWith('cache-') || (driver === defaults.driver && !isForeign && !isUnusable);
  };
  const inherited = Object.entries(defaults.options).filter(([name]) => isInherited(name));
  const options = { ...Object.fromEntries(inherited), ...own };
  const problem = logDriverProblem({ name: driver, options });
  if (problem !== undefined) {
    const path = problem.option === undefined ? 'logging.driver' : `logging.options.${problem.option}`;
    const message = describeLogDriverProblem(problem);
    throw new SwarmError('invalid_argument', problem.isDockerMessage === true ? problem.message : message, {
      fields: [{ path, code: 'invalid', message }],
    });
  }
  return { driver, options };
}

/** @throws SwarmError `invalid_argument` if the tag or the attributes cannot be computed, or are too large. */
export function checkLogAttributes(container: LoggedContainer): void {
  const { driver, options = {} } = container.config.logging ?? {};
  if (driver === 'none' || Object.keys(options).length === 0) {
    return;
  }
  if (
    Buffer.byteLength(JSON.stringify([logTag(container), logAttributes(container)])) > ATTRIBUTES_BYTES_MAX
  ) {
    throw new SwarmError(
      'invalid_argument',
      'the log options tag, labels and env select more than 32 KiB for each line; select fewer labels and variables',
    );
  }
}

/**
 * Applies {@link checkLogAttributes}. A stored spec may have options of `json-file` that fail, so a task starts
 * without them.
 */
export function withUsableLogAttributes(container: LoggedContainer & { readonly config: ContainerConfig }): {
  readonly config: ContainerConfig;
  readonly warnings: readonly string[];
} {
  const { config } = container;
  try {
    checkLogAttributes(container);
    return { config, warnings: [] };
  } catch (error) {
    const { driver, options = {} } = config.logging ?? {};
    if (driver !== 'json-file' || !isTaskContainer(config)) {
      throw error;
    }
    const ignored = ['tag', 'labels', 'labels-regex', 'env', 'env-regex'].map((option) => ({ option }));
    return {
      config: { ...config, logging: { driver, options: withoutOptions(options, ignored) } },
      warnings: [errorMessage(error)],
    };
  }
}

/** Applies the cluster's default log driver and size limit. The container keeps the result, as `inspect` shows. */
function withClusterLogging(config: ContainerConfig, cluster: LogSettings['driver']): ContainerConfig {
  if (cluster === undefined) {
    return config;
  }
  const requested = { name: config.logging?.driver, options: config.logging?.options };
  const { name: driver, options = {} } = effectiveLogDriver(requested, cluster);
  return { ...config, logging: { driver, options } };
}
