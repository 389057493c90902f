import type { UserView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { routes } from '../../navigation/routes.ts';

/** `none`: the user has only the roles that projects bind. */
export type ClusterRole = UserView['role'] | 'none';

export function clusterRoleOf({ role, isProjectMember }: UserView): ClusterRole {
  return isProjectMember === true ? 'none' : role;
}

/** Parses a list with one group per line. */
export function parseGroups(text: string): string[] {
  return [...new Set(text.split('\n').map((line) => line.trim()))].filter((group) => group !== '');
}

const isAdministrator = ({ role, disabled, sso }: UserView): boolean =>
  role === 'admin' && disabled !== true && sso?.suspension === undefined;

/**
 * Whether this is the only enabled administrator, which the managers do not allow to remove or demote. Users of the
 * identity provider do not replace a local one.
 */
export function isLastAdministrator(user: UserView, users: readonly UserView[]): boolean {
  const peers = users.filter(({ sso }) => user.sso !== undefined || sso === undefined);
  return isAdministrator(user) && peers.filter(isAdministrator).length === 1;
}

/** Returns a user's status. `invited` means that the user has a password link and has never signed in. */
export function userState(user: UserView): ViewState {
  if (user.disabled === true) {
    return { family: 'off', glyph: 'stopped', label: 'user.disabled' };
  }
  if (user.ssoError !== undefined) {
    return { family: 'off', glyph: 'stopped', label: 'user.suspended' };
  }
  return user.linkExpiresAtMs !== undefined && user.signedInAtMs === undefined
    ? { family: 'wait', glyph: 'pending', label: 'user.invited' }
    : { family: 'ok', glyph: 'running', label: 'user.enabled' };
}

/** Builds the URL of the page that redeems a one-time password link. */
export function welcomeLink(origin: string, name: string, token: string): string {
  return `${origin}${routes.welcome()}#${new URLSearchParams({ token, name }).toString()}`;
}
