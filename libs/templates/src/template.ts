import type { TemplateCategory } from '@skep/model/template-categories';

export interface LocalizedText {
  readonly en: string;
  readonly fr: string;
}

export interface TemplateParameter {
  /** The variable name in the Compose file. */
  readonly name: string;
  /**
   * `port` is a published port, and `node` the hostname of the node that stores the data. `secret` and `password` are
   * generated, and only a password is shown to the user. `domain` is optional.
   */
  readonly kind: 'domain' | 'text' | 'port' | 'node' | 'secret' | 'password';
  /** The label of the form field. `swarm template ls` prints this field name as JSON. */
  readonly ask: LocalizedText;
  readonly fallback?: string | undefined;
  readonly example?: string | undefined;
  /** Whether the value may be empty. */
  readonly isOptional?: boolean | undefined;
  /** The user enters the value, and it becomes part of a secret. */
  readonly isSensitive?: boolean | undefined;
}

export interface Template {
  /** The value for `--template`. A template from a Git repository is named `REPOSITORY/NAME`. */
  readonly name: string;
  readonly title: string;
  readonly about: LocalizedText;
  readonly category: TemplateCategory;
  /** Additional search terms. */
  readonly keywords?: readonly string[] | undefined;
  /** An HTTP or HTTPS URL. */
  readonly homepage?: string | undefined;
  /** Overrides the version in the image tag; see `templateVersion`. */
  readonly version?: string | undefined;
  /** The Compose file has an inline Dockerfile, which only the CLI builds. Never set for a template from a repository. */
  readonly buildsImage?: true;
  /** The parameters. `swarm template ls` prints this field name as JSON. */
  readonly questions: readonly TemplateParameter[];
  readonly source: string;
  /** The Compose file of a database if its optional `PORT` has a value; see `selectVariant`. */
  readonly sourceWithPort?: string;
  /** The variant that the ingress proxy serves. It applies if `parameter` has a value; see `selectVariant`. */
  readonly withDomain?: Pick<Template, 'questions' | 'source'> & { readonly parameter: TemplateParameter };
}

export const port = (fallback: number, name = 'PORT', ask = PORT): TemplateParameter => ({
  name,
  ask,
  kind: 'port',
  fallback: String(fallback),
});

const PORT: LocalizedText = { en: 'Published port', fr: 'Port publié' };

export const NODE: TemplateParameter = {
  name: 'NODE',
  kind: 'node',
  ask: { en: 'Node that stores the data', fr: 'Nœud qui stocke les données' },
};

export const secret = (name: string): TemplateParameter => ({
  name,
  kind: 'secret',
  ask: { en: 'Generated for this stack', fr: 'Généré pour cette stack' },
});

export const password = (en: string, fr: string): TemplateParameter => ({
  name: 'PASSWORD',
  kind: 'password',
  ask: { en, fr },
});

/** An application that already has an administrator ignores it. */
export const INITIAL_PASSWORD: TemplateParameter = password(
  'Admin password of a new installation',
  'Mot de passe admin d’une nouvelle installation',
);

const ADDRESS: LocalizedText = {
  en: 'Public hostname or IP address, without http://',
  fr: 'Nom d’hôte ou adresse IP d’accès, sans http://',
};

export const domain = (example: string, ask = ADDRESS): TemplateParameter => ({
  name: 'DOMAIN',
  kind: 'text',
  example,
  ask,
});
