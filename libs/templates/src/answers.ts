import type { Question, Template } from './template.ts';

type Values = Readonly<Record<string, string>>;

/** Unambiguous letters and digits, which need no escaping. */
const SIGNS = 'ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789';
/** Bytes from this value on are rejected to avoid modulo bias. */
const BYTE_END = 256 - (256 % SIGNS.length);
export const SECRET_LENGTH = 32;

/** Generates a random secret by rejection sampling. */
export function makeSecret(randomBytes: (count: number) => Uint8Array): string {
  let made = '';
  while (made.length < SECRET_LENGTH) {
    const good = [...randomBytes(SECRET_LENGTH)].filter((byte) => byte < BYTE_END);
    made += good.map((byte) => SIGNS.charAt(byte % SIGNS.length)).join('');
  }
  return made.slice(0, SECRET_LENGTH);
}

export const isMade = ({ kind }: Question): boolean => kind === 'secret' || kind === 'password';

/** Returns the default and generated values of a template's parameters. `node` is the node that stores the data. */
export function firstAnswers(
  { questions }: Template,
  {
    node,
    randomBytes,
  }: { readonly node: string | undefined; readonly randomBytes: (count: number) => Uint8Array },
): Values {
  const answers = questions.flatMap((question): [string, string][] => {
    const value = isMade(question)
      ? makeSecret(randomBytes)
      : question.kind === 'node'
        ? node
        : question.fallback;
    return value === undefined ? [] : [[question.name, value]];
  });
  return Object.fromEntries(answers);
}

/** Value of a stack variable that keeps the existing secret. */
export const KEPT = '<unchanged>';

interface Home {
  readonly spec: { readonly role: string; readonly availability: string };
  readonly status: { readonly state: string };
  readonly description?: { readonly hostname: string } | undefined;
}

/** Returns the hostname of the default node for data: a ready and active worker, or else such a manager. */
export function homeOf(nodes: readonly Home[]): string | undefined {
  const able = nodes.filter(({ spec, status }) => status.state === 'ready' && spec.availability === 'active');
  return (able.find(({ spec }) => spec.role === 'worker') ?? able[0])?.description?.hostname;
}

/** Returns the parameters that have no value. */
export function openQuestions({ questions }: Template, answers: Values): readonly Question[] {
  return questions.filter(({ name }) => (answers[name] ?? '').trim() === '');
}
