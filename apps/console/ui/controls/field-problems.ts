import type { Problem } from '../../api/http.ts';

export interface FormField {
  readonly id: string;
  readonly label: string;
  /** The corresponding request fields and CLI flags, separated by spaces: `backup --from`. */
  readonly path: string;
  readonly value: string;
}

interface PlacedProblems {
  /** Messages by field ID. */
  readonly byField: ReadonlyMap<string, string>;
  /** The field errors that no field shows. Undefined if the fields show the entire problem. */
  readonly rest: NonNullable<Problem['errors']> | undefined;
}

/** The codes of errors that a different input can fix. */
const INPUT_CODES = /^(?:invalid_argument|not_found|name_conflict|already_exists|failed_precondition)$/;
/** A flag outside a quoted command. */
const FLAG = /(?<=[\s(])(?<!"swarm [^"]*)--[a-z][a-z\d-]*/g;

const segmentsOf = (path: string) => path.split(/[.[\]]+/).filter((segment) => segment !== '');
const only = (fields: readonly FormField[]) => (fields.length === 1 ? fields[0] : undefined);
const hasWord = (text: string, word: string) => text.split(/[\s"',;()]+|[.:](?=\s|$)/).includes(word);

function fieldOfFlag(flag: string, fields: readonly FormField[]): FormField | undefined {
  const key = flag.slice(2).replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  return fields.find(({ path }) => hasWord(path, flag) || hasWord(path, key));
}

/** Finds the field that has the path, or else the only one that holds the rejected value. */
function fieldOfPath(
  path: string,
  sent: readonly unknown[],
  fields: readonly FormField[],
): FormField | undefined {
  const dotted = `.${segmentsOf(path).join('.')}.`;
  const texts = sent.filter((value) => typeof value === 'string' || typeof value === 'number').map(String);
  return (
    fields.find((field) => field.path.split(' ').some((each) => dotted.includes(`.${each}.`))) ??
    only(fields.filter(({ value }) => texts.includes(value.trim()))) ??
    only(fields.filter(({ value }) => texts.some((text) => text !== '' && hasWord(value, text))))
  );
}

/** Finds the field of an error without a path: that of the flag that it recommends, or of the value that it quotes. */
function fieldOfMessage(message: string, fields: readonly FormField[]): FormField | undefined {
  /* oxlint-disable skep/no-text-matching -- The text only decides where the message appears. */
  const [flagged] = (message.match(FLAG) ?? []).flatMap((flag) => fieldOfFlag(flag, fields) ?? []);
  const prefix = /^([\w.]+): /.exec(message)?.[1];
  /* oxlint-enable skep/no-text-matching */
  return (
    flagged ??
    (prefix === undefined ? undefined : fieldOfPath(prefix, [], fields)) ??
    only(fields.filter(({ value }) => /\D./.test(value) && hasWord(message, value.trim())))
  );
}

/** Assigns a request's error to the fields of its form. `body` is what the request sent. */
export function placeProblem(
  problem: Problem,
  body: unknown,
  fields: readonly FormField[],
  withUnit: (path: string, digits: string) => string,
): PlacedProblems {
  const { code, detail = '', errors = [], instance = '' } = problem;
  const byField = new Map<string, string>();
  const place = (field: FormField, path: string, message: string) => {
    const text = message
      .replace(/^([\w.[\]]+): /, (all, prefix: string) =>
        prefix === path || hasWord(field.path, prefix) ? '' : all,
      )
      .replaceAll(/\b\d{4,}\b/g, (digits) => withUnit(path, digits))
      .replaceAll(FLAG, (flag) => `“${fieldOfFlag(flag, fields)?.label ?? ''}”`.replace('“”', flag));
    byField.set(field.id, byField.get(field.id) ?? text);
  };
  const rest = errors.filter(({ path, message }) => {
    const sent = path.startsWith('params.')
      ? instance.split('/').map(decodeURIComponent)
      : [segmentsOf(path).reduce((value, key) => (Object(value) as Record<string, unknown>)[key], body)];
    const field = fieldOfPath(path, sent, fields);
    if (field !== undefined) {
      // The detail of a single error also has the remedy.
      place(field, path, errors.length === 1 && detail !== '' ? detail : message);
    }
    return field === undefined;
  });
  const field = errors.length === 0 && INPUT_CODES.test(code) ? fieldOfMessage(detail, fields) : undefined;
  if (field !== undefined) {
    place(field, '', detail);
  }
  return { byField, rest: byField.size > 0 && rest.length === 0 ? undefined : rest };
}
