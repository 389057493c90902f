import { z } from 'zod';

import {
  SwarmError,
  TemplateBudget,
  compileTemplate,
  joinWithinLimit,
  memoizeByObject,
  type Template,
  type TemplateFunctions,
} from '@skep/kernel';

/** The template driver that renders a secret or config for each task. */
export const Templating = z.enum(['golang']);

/** The fields available to service templates, as in Docker. All templates that use one context share a budget. */
export interface TemplateContext {
  readonly Service: {
    readonly ID: string;
    readonly Name: string;
    readonly Labels: Readonly<Record<string, string>>;
  };
  readonly Node: {
    readonly ID: string;
    readonly Hostname: string;
    readonly Platform: { readonly Architecture: string; readonly OS: string };
  };
  readonly Task: { readonly ID: string; readonly Name: string; readonly Slot: string };
}

const FIELDS = {
  Service: { ID: null, Name: null, Labels: null },
  Node: { ID: null, Hostname: null, Platform: { Architecture: null, OS: null } },
  Task: { ID: null, Name: null, Slot: null },
};

/** In Docker's service templates, the separator is the first argument. */
const join = (separator: unknown, ...texts: readonly unknown[]): string =>
  joinWithinLimit(texts, String(separator));

const budgetOf = memoizeByObject<TemplateContext, TemplateBudget>(() => new TemplateBudget());

/** The leader expands some fields for each task, so a field gets a small part of the budget. */
const fieldBudget = ({ length }: string, context: TemplateContext): TemplateBudget =>
  new TemplateBudget({ steps: 10_000 + length, characters: 1024 * 1024 + 2 * length }, budgetOf(context));

function compile(text: string, what: string, functions: TemplateFunctions = {}): Template {
  return compileTemplate(text, { what, fields: FIELDS, functions: { join, ...functions }, missing: '' });
}

/**
 * Expands placeholders such as `{{.Node.Hostname}}` and `{{.Task.Slot}}`, for example in an environment variable.
 * @throws SwarmError `invalid_argument` with a message that starts with `what`.
 */
export function expandTemplate(text: string, context: TemplateContext, what: string): string {
  // An unclosed `{{` is not a template: applications use braces too.
  const start = text.indexOf('{{');
  return start !== -1 && text.includes('}}', start + 2)
    ? compile(text, what)(context, fieldBudget(text, context))
    : text;
}

/** The additional functions of secret and config templates. Each returns undefined if the task lacks the item. */
export interface PayloadLookups {
  readonly env: (name: string) => string | undefined;
  /** Looks up a secret by its target in the container. */
  readonly secret: (target: string) => Uint8Array | undefined;
  readonly config: (target: string) => Uint8Array | undefined;
}

const NO_LOOKUPS: PayloadLookups = { env: () => undefined, secret: () => undefined, config: () => undefined };

/**
 * Compiles the content of a secret or config to a template that can be rendered for each task.
 * @throws SwarmError `invalid_argument` with a message that starts with `what` and names the line.
 */
export function payloadTemplate(
  data: Uint8Array,
  what: string,
  lookups: PayloadLookups = NO_LOOKUPS,
): (context: TemplateContext) => Uint8Array {
  const contentOf =
    (kind: 'secret' | 'config') =>
    (target: unknown): string => {
      const name = String(target);
      const found = lookups[kind](name);
      if (found === undefined) {
        const message = `${what}: the service has no ${kind} with the target "${name}"`;
        throw new SwarmError('invalid_argument', message);
      }
      return decode(found, `${what}: ${kind} "${name}"`);
    };
  const template = compile(decode(data, what), what, {
    env: (name) => lookups.env(String(name)),
    secret: contentOf('secret'),
    config: contentOf('config'),
  });
  return (context) => new TextEncoder().encode(template(context, budgetOf(context)));
}

function decode(data: Uint8Array, what: string): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data);
  } catch (error) {
    throw new SwarmError('invalid_argument', `${what} is not valid UTF-8`, { cause: error });
  }
}
