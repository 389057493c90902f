import type { LocalizedText, Template, TemplateParameter } from './template.ts';

type Values = Readonly<Record<string, string>>;

/** The variable of the optional domain. `DOMAIN` is taken: it is the address of a published port, which can be an IP address. */
export const DOMAIN_VARIABLE = 'HTTPS_DOMAIN';

const LABEL: LocalizedText = { en: 'Domain (optional)', fr: 'Domaine (facultatif)' };

/** Keeps the unmarked lines and those with this marker, which replaces the first space of the line. */
function linesWith(marker: '+' | '-', source: string): string {
  return source
    .split('\n')
    .filter((line) => !/^[+-]/.test(line) || line.startsWith(marker))
    .map((line) => line.replace(/^[+-]/, ' '))
    .join('\n');
}

/**
 * Defines a template with an optional domain. Its source is written like a diff: a line that starts with `+` applies only
 * with a domain, and a line that starts with `-` only without one.
 */
export function webApplication(
  { example, ask = LABEL }: { readonly example: string; readonly ask?: LocalizedText },
  template: Omit<Template, 'withDomain'>,
): Template {
  const source = linesWith('+', template.source);
  const isUsed = ({ name, kind }: TemplateParameter): boolean =>
    (kind !== 'port' && kind !== 'text') || new RegExp(`\\$${name}\\b`).test(source);
  return {
    ...template,
    source: linesWith('-', template.source),
    withDomain: {
      parameter: { name: DOMAIN_VARIABLE, kind: 'domain', ask, example },
      questions: template.questions.filter(isUsed),
      source,
    },
  };
}

const DATABASE_PORT: TemplateParameter = {
  name: 'PORT',
  kind: 'port',
  isOptional: true,
  ask: {
    en: 'Published port, only for clients outside the cluster',
    fr: 'Port publié, uniquement pour les clients hors du cluster',
  },
};

/** Defines a database, which publishes no port by default. A line that starts with `+` applies only if `PORT` is set. */
export function database(template: Omit<Template, 'sourceWithPort'>): Template {
  return {
    ...template,
    questions: [DATABASE_PORT, ...template.questions],
    source: linesWith('-', template.source),
    sourceWithPort: linesWith('+', template.source),
  };
}

/** Returns the Compose files of all variants of a template. */
export function variantSources({ source, sourceWithPort, withDomain }: Template): readonly string[] {
  return [source, sourceWithPort, withDomain?.source].filter((text) => text !== undefined);
}

/** Returns the Compose file and the parameters that apply to these values. The domain is the first parameter. */
export function selectVariant(template: Template, values: Values): Template {
  const { withDomain, sourceWithPort, ...common } = template;
  if (sourceWithPort !== undefined && (values[DATABASE_PORT.name] ?? '').trim() !== '') {
    return { ...common, source: sourceWithPort };
  }
  if (withDomain === undefined) {
    return template;
  }
  const { questions, source } = (values[DOMAIN_VARIABLE] ?? '') === '' ? template : withDomain;
  return { ...common, questions: [withDomain.parameter, ...questions], source };
}

/**
 * Whether a text is empty or can be the domain of a template. The applications need one host name for their base URL,
 * so the paths, wildcards and lists that a route allows are not valid. Managers check the rest.
 */
export function isValidDomain(text: string): boolean {
  return /^[a-z0-9.-]*$/i.test(text);
}
