import type { UserView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { routes } from '../../navigation/routes.ts';

const isAdministrator = ({ role, disabled }: UserView): boolean => role === 'admin' && disabled !== true;

/** Whether this is the only enabled administrator, which the managers do not allow to remove or demote. */
export function isLastAdministrator(user: UserView, users: readonly UserView[]): boolean {
  return isAdministrator(user) && users.filter(isAdministrator).length === 1;
}

/** Returns a user's status. `invited` means that the user has a password link and has never signed in. */
export function userState(user: UserView): ViewState {
  if (user.disabled === true) {
    return { family: 'off', glyph: 'stopped', label: 'user.disabled' };
  }
  return user.linkExpiresAtMs !== undefined && user.signedInAtMs === undefined
    ? { family: 'wait', glyph: 'pending', label: 'user.invited' }
    : { family: 'ok', glyph: 'running', label: 'user.enabled' };
}

/** Builds the URL of the page that redeems a one-time password link. */
export function welcomeLink(origin: string, name: string, token: string): string {
  return `${origin}${routes.welcome()}#${new URLSearchParams({ token, name }).toString()}`;
}
