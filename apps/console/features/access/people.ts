import type { UserView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { routes } from '../../navigation/routes.ts';

const isAdministrator = ({ role, disabled }: UserView): boolean => role === 'admin' && disabled !== true;

/** The managers keep one administrator who can sign in. */
export function isLastAdministrator(user: UserView, users: readonly UserView[]): boolean {
  return isAdministrator(user) && users.filter(isAdministrator).length === 1;
}

/** Whether somebody can sign in: `invited` is who has never done so and has a link to. */
export function personState(user: UserView): ViewState {
  if (user.disabled === true) {
    return { family: 'off', glyph: 'stopped', label: 'person.disabled' };
  }
  return user.linkExpiresAtMs !== undefined && user.signedInAtMs === undefined
    ? { family: 'wait', glyph: 'pending', label: 'person.invited' }
    : { family: 'ok', glyph: 'running', label: 'person.enabled' };
}

/** Address of the page where a one-time link is used, on the console that the administrator has open. */
export function welcomeLink(origin: string, name: string, token: string): string {
  return `${origin}${routes.welcome()}#${new URLSearchParams({ token, name }).toString()}`;
}
