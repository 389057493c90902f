/** A rule of the linter that refuses what a selector of the syntax tree finds; oxlint.config.ts says which. */
type Refused = { readonly selector: string; readonly message: string };

type Context = {
  readonly options: readonly Refused[];
  report(problem: { node: unknown; message: string }): void;
};

const noSyntax = {
  meta: { schema: false },
  create(context: Context): Record<string, (node: unknown) => void> {
    return Object.fromEntries(
      context.options.map(({ selector, message }) => [
        selector,
        (node: unknown): void => {
          context.report({ node, message });
        },
      ]),
    );
  },
};

export default { meta: { name: 'skep' }, rules: { 'no-syntax': noSyntax, 'no-text-matching': noSyntax } };
