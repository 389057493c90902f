/** The values of `docker build --call` that build nothing. */
export type BuildCall = 'check' | 'outline' | 'targets';

interface Located {
  readonly lines: readonly [first: number, last: number];
}

interface Described {
  readonly name: string;
  readonly description: string;
}

export interface CheckWarning extends Located {
  readonly rule: string;
  /** The reason for the rule. */
  readonly description: string;
  readonly message: string;
}

export interface BuildTarget extends Located, Described {
  readonly default: boolean;
  readonly base: string;
  readonly platform: string;
}

export interface BuildOutline extends Described {
  readonly args: readonly (Located & Described & { readonly value: string })[];
  readonly secrets: readonly (Located & { readonly name: string; readonly required: boolean })[];
  readonly ssh: BuildOutline['secrets'];
}

/** The result of a call, with the text of the Dockerfile. */
export type BuildReport = { readonly text: string } & (
  | { readonly warnings: readonly CheckWarning[]; readonly error: unknown }
  | { readonly outline: BuildOutline }
  | { readonly targets: readonly BuildTarget[] }
);
