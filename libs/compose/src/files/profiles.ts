import type { Report } from '../diagnostics/diagnostics.ts';
import { PROFILES } from '../text/builtin-variables.ts';
import { childOf, entriesOf, withEntries, type Tree } from '../tree/tree.ts';

interface ProfileOptions {
  readonly variable: (name: string) => string | undefined;
  readonly report: Report;
}

/** Removes the services whose profiles are inactive, with a warning for each. */
export function withActiveProfiles(root: Tree, { variable, report }: ProfileOptions): Tree {
  const services = childOf(root, 'services');
  const withProfiles = entriesOf(services).flatMap(([name, { value }]) => {
    const profiles = childOf(value, 'profiles');
    const names = profiles?.kind === 'list' ? profiles.items : profiles === undefined ? [] : [profiles];
    const texts = names.flatMap((item) => (item.kind === 'scalar' && item.text !== '' ? [item.text] : []));
    return profiles === undefined || texts.length === 0 ? [] : [{ name, texts, place: profiles.place }];
  });
  if (withProfiles.length === 0 || root.kind !== 'map' || services?.kind !== 'map') {
    return root;
  }
  const active = new Set((variable(PROFILES) ?? '').split(',').map((name) => name.trim()));
  const inactive = withProfiles.filter(
    ({ texts }) => !active.has('*') && !texts.some((name) => active.has(name)),
  );
  for (const { name, texts, place } of inactive) {
    const message = `${name} is skipped because its profile is not active; add ${texts.join(' or ')} to ${PROFILES}`;
    const group = {
      summary: `these services are skipped because their profile is not in ${PROFILES}`,
      subject: `${name} (${texts.join(' or ')})`,
    };
    report({ severity: 'warning', path: ['services', name, 'profiles'], place, message, group });
  }
  const remaining = withEntries(
    services,
    inactive.map(({ name }) => [name, undefined]),
  );
  return withEntries(root, [['services', remaining]]);
}
