export interface Words {
  readonly en: string;
  readonly fr: string;
}

/** A value that a template needs. */
export interface Question {
  /** The variable of the text. */
  readonly name: string;
  /**
   * `port`: one on the nodes. `node`: the host name of the node that keeps the data. `secret`: made anew, nobody has to
   * know it. `password`: made anew, and shown to whoever deploys.
   */
  readonly kind: 'text' | 'port' | 'node' | 'secret' | 'password';
  readonly ask: Words;
  readonly fallback?: string;
  readonly example?: string;
}

export interface Template {
  /** As the command line takes it, and as the stack is called where nothing else is said. */
  readonly name: string;
  readonly title: string;
  readonly about: Words;
  readonly questions: readonly Question[];
  readonly source: string;
}

export const port = (fallback: number, name = 'PORT', ask = PORT): Question => ({
  ...{ name, ask, kind: 'port' },
  fallback: String(fallback),
});

const PORT: Words = { en: 'Published port', fr: 'Port publié' };

export const NODE: Question = {
  name: 'NODE',
  kind: 'node',
  ask: { en: 'Node that stores the data', fr: 'Nœud qui stocke les données' },
};

export const secret = (name: string): Question => ({
  ...{ name, kind: 'secret' },
  ask: { en: 'Generated for this stack', fr: 'Généré pour cette stack' },
});

export const password = (en: string, fr: string): Question => ({
  ...{ name: 'PASSWORD', kind: 'password' },
  ask: { en, fr },
});

const ADDRESS: Words = {
  en: 'Public hostname or IP address, without http://',
  fr: 'Nom d’hôte ou adresse IP d’accès, sans http://',
};

export const domain = (example: string, ask = ADDRESS): Question => ({
  ...{ name: 'DOMAIN', kind: 'text', example },
  ask,
});
