/*
 * The cluster of the benchmark. Each stack has its own network and four services of five replicas. Its `web` service has
 * two domains, and in every tenth stack, `api` publishes a port. All other settings are the defaults.
 */

const FULL = { nodes: 500, stacks: 1000, projects: 200 } as const;
const SERVICES = ['web', 'api', 'worker', 'cache'] as const;
const REPLICAS = 5;
const DOMAINS_PER_STACK = 2;
/** The limits of a cluster. */
const DOMAINS_MAX = 2000;
const PROJECTS_MAX = 999;

export const MANAGERS = 3;
export const TASK_PORT = 8080;
/** The addresses of all nodes. They are local in the network namespace of the benchmark. */
export const NODE_SUBNET = '198.18.0.0/16';

export interface FleetShape {
  readonly nodes: number;
  readonly stacks: number;
  readonly projects: number;
  readonly tasks: number;
  readonly domains: number;
}

export function shapeOf(scale: number, nodes: number = Math.round(FULL.nodes * scale)): FleetShape {
  const stacks = Math.ceil(FULL.stacks * scale);
  return {
    nodes: Math.max(2 * MANAGERS, nodes),
    stacks,
    projects: Math.min(PROJECTS_MAX, Math.ceil(FULL.projects * scale)),
    tasks: stacks * SERVICES.length * REPLICAS,
    domains: Math.min(DOMAINS_MAX, stacks * DOMAINS_PER_STACK),
  };
}

export const nodeAddress = (index: number): string =>
  `198.18.${String(Math.floor(index / 250))}.${String((index % 250) + 1)}`;

export const imageOf = (release: number): string => `registry.test/app:${String(release)}`;

/** Returns the Compose file of a stack. */
export function stackSource(index: number, release: number): string {
  const host = `app${String(index)}.test`;
  const labels = { 'skep.domain': `${host}, www.${host}`, 'skep.domain.port': String(TASK_PORT) };
  const hasDomains = (index + 1) * DOMAINS_PER_STACK <= DOMAINS_MAX;
  const serviceOf = (name: string): object => ({
    image: imageOf(release),
    environment: { ROLE: name, CACHE_URL: 'redis://cache:6379', LOG_LEVEL: 'info' },
    deploy: { replicas: REPLICAS, ...(name === 'web' && hasDomains && { labels }) },
    ...(name === 'api' && index % 10 === 0 && { ports: [`${String(20_000 + index)}:${String(TASK_PORT)}`] }),
  });
  return JSON.stringify({ services: Object.fromEntries(SERVICES.map((name) => [name, serviceOf(name)])) });
}
