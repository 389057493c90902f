import type { TemplateParameter, Template } from './template.ts';

type Values = Readonly<Record<string, string>>;

/** Unambiguous letters and digits, which need no escaping. */
const ALPHABET = 'ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789';
/** Bytes from this value on are rejected to avoid modulo bias. */
const UNBIASED_BYTE_LIMIT = 256 - (256 % ALPHABET.length);
export const SECRET_LENGTH = 32;

/** Generates a random secret by rejection sampling. */
export function generateSecret(randomBytes: (count: number) => Uint8Array): string {
  let secret = '';
  while (secret.length < SECRET_LENGTH) {
    const unbiased = [...randomBytes(SECRET_LENGTH)].filter((byte) => byte < UNBIASED_BYTE_LIMIT);
    secret += unbiased.map((byte) => ALPHABET.charAt(byte % ALPHABET.length)).join('');
  }
  return secret.slice(0, SECRET_LENGTH);
}

/** Generates a secret that meets the usual password rules. */
function generatePassword(randomBytes: (count: number) => Uint8Array): string {
  const secret = generateSecret(randomBytes);
  return [/\d/, /[a-z]/, /[A-Z]/].every((rule) => rule.test(secret)) ? secret : generatePassword(randomBytes);
}

export const isGenerated = ({ kind }: TemplateParameter): boolean => kind === 'secret' || kind === 'password';

/** Returns the default and generated values of a template's parameters. `node` is the node that stores the data. */
export function defaultValues(
  { questions }: Template,
  {
    node,
    randomBytes,
  }: { readonly node: string | undefined; readonly randomBytes: (count: number) => Uint8Array },
): Values {
  const entries = questions.flatMap((parameter): [string, string][] => {
    const value = isGenerated(parameter)
      ? generatePassword(randomBytes)
      : parameter.kind === 'node'
        ? node
        : parameter.fallback;
    return value === undefined ? [] : [[parameter.name, value]];
  });
  return Object.fromEntries(entries);
}

interface CandidateNode {
  readonly spec: { readonly role: string; readonly availability: string };
  readonly status: { readonly state: string };
  readonly description?: { readonly hostname: string } | undefined;
}

/** Returns the hostname of the default node for data: a ready and active worker, or else such a manager. */
export function defaultDataNode(nodes: readonly CandidateNode[]): string | undefined {
  const schedulable = nodes.filter(
    ({ spec, status }) => status.state === 'ready' && spec.availability === 'active',
  );
  return (schedulable.find(({ spec }) => spec.role === 'worker') ?? schedulable[0])?.description?.hostname;
}

export function missingParameters({ questions }: Template, values: Values): readonly TemplateParameter[] {
  return questions.filter(
    ({ name, kind, isOptional }) =>
      kind !== 'domain' && isOptional !== true && (values[name] ?? '').trim() === '',
  );
}
