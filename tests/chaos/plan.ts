import { Prng, SwarmError } from '@skep/kernel';

export const MANAGERS = ['h1', 'h2', 'h3'];
export const HOSTS = [...MANAGERS, 'h4', 'h5'];

const OPERATIONS = ['release', 'broken-release', 'scale', 'drain', 'transfer-leadership'] as const;
const FAULTS = [
  'partition',
  'cut-control',
  'pause',
  'crash',
  'kill-agent',
  'kill-manager',
  'kill-container',
] as const;
export const KINDS = [...OPERATIONS, ...FAULTS];
export type Kind = (typeof KINDS)[number];

/** Below, at and above the heartbeat timeout, up to the longest interruption of the budget. */
const FAULT_SECONDS = [1, 3, 4, 6, 10, 20, 60];
const SERVICES = ['shop_traefik', 'shop_web', 'shop_worker', 'shop_db', 'shop_redis'];

/** One operation or fault. */
export interface Step {
  readonly kind: Kind;
  /** Host names. In a plan, `leader` and `database` refer to the hosts that have these roles when the step starts. */
  readonly hosts: readonly string[];
  /** How long the fault lasts. */
  readonly seconds?: number;
  readonly service?: string;
  readonly replicas?: number;
}

/** Yields the endless plan of a seed. Each round has every kind once, in random order. */
export function* planSteps(seed: bigint, kinds: readonly Kind[]): Generator<Step> {
  const random = new Prng(seed);
  for (;;) {
    yield* random.shuffle(kinds).map((kind) => randomStep(kind, random));
  }
}

function randomStep(kind: Kind, random: Prng): Step {
  const seconds = random.pick(FAULT_SECONDS);
  const host = random.pick(['leader', 'database', random.pick(HOSTS)]);
  switch (kind) {
    case 'release':
    case 'broken-release':
      return { kind, hosts: [] };
    case 'scale':
      return { kind, hosts: [], replicas: 2 + random.nextInt(5) };
    case 'drain':
      return { kind, hosts: [host] };
    case 'transfer-leadership':
      return { kind, hosts: ['leader'] };
    case 'partition':
    case 'cut-control':
      // Every split of five hosts has one or two on its smaller side.
      return { kind, hosts: random.chance(0.5) ? [host] : random.shuffle(HOSTS).slice(0, 2), seconds };
    case 'pause':
    case 'crash':
    case 'kill-agent':
      return { kind, hosts: [host], seconds };
    case 'kill-manager':
      return { kind, hosts: [random.pick(['leader', random.pick(MANAGERS)])] };
    case 'kill-container':
      return { kind, hosts: [], service: random.pick(SERVICES) };
  }
}

export function describeStep({ kind, hosts, service, replicas, seconds }: Step): string {
  const duration = seconds === undefined ? '' : `for ${String(seconds)} s`;
  return [kind, hosts.join(), service, replicas, duration].filter(Boolean).join(' ');
}

export interface Settings {
  readonly seconds: number;
  readonly kinds: readonly Kind[];
}

/** @throws SwarmError `invalid_argument` */
export function parseSettings(env: Readonly<Record<string, string | undefined>>): Settings {
  const { SKEP_TEST_CHAOS_SECONDS: seconds = '1200' } = env;
  if (!/^[1-9]\d{0,5}$/.test(seconds)) {
    throw new SwarmError(
      'invalid_argument',
      `SKEP_TEST_CHAOS_SECONDS: "${seconds}" is invalid; use an integer from 1 to 999999`,
    );
  }
  return { seconds: Number(seconds), kinds: parseStepNames(env, 'SKEP_TEST_CHAOS_STEPS', KINDS) ?? KINDS };
}

/** Parses a variable with comma-separated steps, if it is set. @throws SwarmError `invalid_argument` */
export function parseStepNames<T extends string>(
  env: Readonly<Record<string, string | undefined>>,
  variable: string,
  kinds: readonly T[],
): T[] | undefined {
  return env[variable]?.split(',').map((name) => {
    const kind = kinds.find((known) => known === name);
    if (kind === undefined) {
      throw new SwarmError(
        'invalid_argument',
        `${variable}: "${name}" is unknown; use any of ${kinds.join()}`,
      );
    }
    return kind;
  });
}
