import {
  NetworkSpec,
  STACK_LABEL,
  START_AFTER_LABEL,
  ServiceSpec,
  describeLogDriverProblem,
  formatStartAfter,
  logDriverProblem,
  type TaskSpec,
} from '@skep/model';
import type { z } from 'zod';

import { compact, orOmit } from '../body.ts';
import { attachmentsOf, linksOf, type Link } from './attachments.ts';
import { containerSpecOf } from './container.ts';
import { composeLabel, parseProject, type Project } from './inspect.ts';
import { networksOf } from './networks.ts';
import { portsOf } from './ports.ts';
import { servicesOf, type ProjectService, type Report } from './project-service.ts';
import { resourcesOf } from './resources.ts';
import { isAwaited, startOrderOf } from './start-order.ts';
import { reportUnsupported } from './unsupported.ts';

/** Docker's unchanged inspect responses for the containers of a project, and for their images and networks. */
interface ComposeProjectInput {
  readonly name: string;
  readonly containers: readonly unknown[];
  readonly images: readonly unknown[];
  readonly networks: readonly unknown[];
}

interface ConvertedProject {
  /** Networks are referred to by name. */
  readonly services: ServiceSpec[];
  /** A network without the stack label is external to the project. */
  readonly networks: NetworkSpec[];
  readonly differences: string[];
  /** If there is one, the specs are incomplete or invalid and must not be deployed. */
  readonly blockers: string[];
}

/**
 * Converts a single-host Docker Compose project to the specs of a stack with the same name. Each service has as many
 * replicas as it has running containers, so the project must be read before it is stopped.
 * @throws SwarmError `invalid_argument` for a malformed response.
 */
export function convertComposeProject(input: ComposeProjectInput): ConvertedProject {
  const project = parseProject(input);
  const differences = new Set<string>();
  const blockers = new Set<string>();
  const reportOn = (subject: string): Report => ({
    difference: (message) => void differences.add(`${subject} ${message}.`),
    blocker: (message) => void blockers.add(`${subject} ${message}.`),
  });
  const sources = servicesOf(project, reportOn);
  reportProject(sources, reportOn(`Project ${project.name}`));
  const links = linksOf(sources);
  const services = sources.map((service) =>
    validated(ServiceSpec, serviceSpecOf(service, { project, sources, links }), service.report),
  );
  const networks = networksOf(project, services, reportOn).map((spec) =>
    validated(NetworkSpec, spec, reportOn(`Network ${spec.name}`)),
  );
  return { services, networks, differences: [...differences], blockers: [...blockers] };
}

function reportProject(services: readonly ProjectService[], report: Report): void {
  if (services.length === 0) {
    report.blocker('has no containers; run docker compose up, or check the name with docker compose ls');
  }
  const isV1 = services.some(
    ({ container }) => composeLabel(container, 'version')?.startsWith('1.') === true,
  );
  if (isV1 && services.length > 1) {
    report.difference(
      'was started by docker-compose 1, which does not record the start order; add depends_on to the generated file',
    );
  }
}

function validated<T>(schema: z.ZodType<T>, draft: T, report: Report): T {
  const spec = compact(draft);
  for (const { path, message } of schema.safeParse(spec).error?.issues ?? []) {
    report.blocker(
      `has an unsupported value for ${path.join('.')} (${message}); change it in the Compose file`,
    );
  }
  return spec;
}

interface Context {
  readonly project: Project;
  readonly sources: readonly ProjectService[];
  readonly links: readonly Link[];
}

function serviceSpecOf(service: ProjectService, { project, sources, links }: Context): ServiceSpec {
  const { name, running, report } = service;
  if (running.length === 0) {
    report.difference('is not running and gets 0 replicas; scale it to 1 to run it');
  } else if (isAwaited(service, sources)) {
    report.blocker('is a one-shot service that has not finished, and would run twice; wait until it exits');
  }
  reportUnsupported(service);
  const startOrder = orOmit(formatStartAfter(startOrderOf(service, sources)));
  const ports = orOmit(portsOf(service, project.networks));
  return {
    name,
    labels: {
      [STACK_LABEL]: project.name,
      ...(startOrder === undefined ? {} : { [START_AFTER_LABEL]: startOrder }),
    },
    task: {
      container: containerSpecOf(service, project),
      resources: resourcesOf(service),
      restart: restartOf(service),
      networks: attachmentsOf(service, links),
      logDriver: logDriverOf(service),
    },
    mode: { type: 'replicated', replicas: running.length },
    endpoint: ports && { ports },
  };
}

function restartOf({ container }: ProjectService): TaskSpec['restart'] {
  const { Name = 'no', MaximumRetryCount } = container.HostConfig.RestartPolicy ?? {};
  if (Name === 'on-failure') {
    return { condition: Name, maxAttempts: MaximumRetryCount };
  }
  return { condition: Name === 'always' || Name === 'unless-stopped' ? 'any' : 'none' };
}

/** Docker's default, `json-file` without options, becomes the cluster's default. */
function logDriverOf({ container, report }: ProjectService): TaskSpec['logDriver'] {
  const { Type: name = 'json-file', Config: options } = container.HostConfig.LogConfig ?? {};
  const problem = logDriverProblem({ name, options });
  if (problem !== undefined) {
    report.difference(`will use the cluster's default logging: ${describeLogDriverProblem(problem)}`);
  }
  return problem !== undefined || (name === 'json-file' && options === undefined)
    ? undefined
    : { name, options };
}
