/** An oxlint plugin that reports the nodes matching an AST selector. oxlint.config.ts defines the selectors. */
type Restriction = { readonly selector: string; readonly message: string };

type Context = {
  readonly options: readonly Restriction[];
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

export default {
  meta: { name: 'skep' },
  rules: { 'no-syntax': noSyntax, 'no-text-matching': noSyntax, 'no-partial-list': noSyntax },
};
