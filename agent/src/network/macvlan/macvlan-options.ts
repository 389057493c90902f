import { SwarmError, defined } from '@skep/kernel';

import { MACVLAN_MODES, type LocalNetwork, type MacvlanSettings } from '../state/state.ts';

/** Parses the options of the macvlan driver. @throws SwarmError if one is invalid, or if the parent cannot be shared. */
export function parseMacvlanOptions(
  options: Readonly<Record<string, string>>,
  existing: readonly LocalNetwork[],
): MacvlanSettings {
  const parent = options['parent'] || undefined;
  const modeName = options['macvlan_mode'] || 'bridge';
  const mode = MACVLAN_MODES.find((candidate) => candidate === modeName);
  if (mode === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `requested macvlan mode '${modeName.slice(0, 80)}' is not valid; set macvlan_mode to one of ${MACVLAN_MODES.join(', ')}`,
    );
  }
  if (parent !== undefined && !/^\w[\w.@+-]{0,14}$/.test(parent)) {
    throw new SwarmError(
      'invalid_argument',
      `parent ${JSON.stringify(parent.slice(0, 80))} is not an interface name; use up to 15 characters, as in eth0 or eth0.10`,
    );
  }
  if (parent === undefined && mode === 'passthru') {
    throw new SwarmError(
      'invalid_argument',
      'macvlan_mode=passthru needs a parent interface; add -o parent=NAME',
    );
  }
  const other = existing.find(
    ({ macvlan }) =>
      macvlan !== undefined && macvlan.parent === parent && [mode, macvlan.mode].includes('passthru'),
  );
  if (other !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `network ${other.name} is already using parent interface ${parent ?? ''}, and macvlan_mode=passthru cannot share it; choose another parent`,
    );
  }
  return defined({ parent, mode });
}

/** Splits the name of an 802.1Q sub-interface, such as `eth0.10`. Returns undefined for any other name. */
export function parseVlanName(name: string): { readonly trunk: string; readonly id: number } | undefined {
  const [, trunk, id] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  return trunk === undefined ? undefined : { trunk, id: Number(id) };
}
