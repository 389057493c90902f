import { withStructure, oneOf, withSynonyms, type Shape } from './shapes.ts';

const condition = withSynonyms(oneOf('none', 'on-failure', 'any'), {
  always: 'any',
  'unless-stopped': 'any',
  no: 'none',
  on_failure: 'on-failure',
});

/** Reads `restart_policy.condition`. Compose also accepts the values of `restart` there. */
export const restartCondition: Shape<'none' | 'on-failure' | 'any'> = withStructure((cursor, report) => {
  const { tree, path } = cursor;
  const value = condition(cursor, report);
  if (value === 'any' && tree.kind === 'scalar' && tree.text.toLowerCase() !== 'any') {
    const message = 'always and unless-stopped are treated as any; write condition: any';
    report({ severity: 'warning', path, message });
  }
  return value;
}, condition.inside);
