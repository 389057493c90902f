import { errorMessage } from '@skep/kernel';

import { describeLogDriverProblem, logDriverProblem } from '../containers/log-drivers.ts';
import { parseRoutes, routesOf } from '../services/route-labels.ts';
import type { ServiceSpec } from '../services/service.ts';
import { parseEndpointOptions } from './endpoint-options.ts';

type Options = Readonly<Record<string, string>>;

/** An invalid option that an earlier release accepted. Managers reject it in a new spec, and tasks start without it. */
interface IgnoredOption {
  readonly option: string;
  /** The reason and the remedy. */
  readonly problem: string;
}

export function withoutOptions(options: Options, ignored: readonly Pick<IgnoredOption, 'option'>[]): Options {
  return Object.fromEntries(
    Object.entries(options).filter(([name]) => ignored.every(({ option }) => option !== name)),
  );
}

/** No release has run a remote driver with invalid options. Without one of them, it could send logs elsewhere. */
export function ignoredLogOptions(name: string, options: Options = {}): IgnoredOption[] {
  const found = name === 'json-file' || name === 'local' ? logDriverProblem({ name, options }) : undefined;
  if (found?.option === undefined) {
    return [];
  }
  const ignored = { option: found.option, problem: describeLogDriverProblem(found) };
  return [ignored, ...ignoredLogOptions(name, withoutOptions(options, [ignored]))];
}

export function ignoredEndpointOptions(options: Options = {}): IgnoredOption[] {
  return Object.entries(options).flatMap(([option, value]) => {
    try {
      parseEndpointOptions({ [option]: value });
      return [];
    } catch (error) {
      return [{ option, problem: errorMessage(error) }];
    }
  });
}

/** Returns the options and labels of a stored spec that are ignored because they are invalid. */
export function ignoredOptions(spec: Pick<ServiceSpec, 'task' | 'labels'>): IgnoredOption[] {
  const { logDriver, networks = [] } = spec.task;
  // Valid routes are cached.
  const routes = routesOf(spec).length > 0 ? undefined : parseRoutes(spec);
  return [
    ...ignoredLogOptions(logDriver?.name ?? '', logDriver?.options),
    ...networks.flatMap(({ driverOpts }) => ignoredEndpointOptions(driverOpts)),
    ...(routes?.ok !== false ? [] : [{ option: routes.label, problem: routes.problem }]),
  ];
}
