// Previews require a password unless they are public. That must not depend on a deploy, because a commit can be broken.
import { defined, sha256Hex } from '@skep/kernel';
import {
  STACK_LABEL,
  qualifiedName,
  type PreviewSettings,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { isRouteLabel, routeLabelOf, routesOf } from '@skep/model/route-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { createPayload } from '../payloads/payload.ts';
import { updateService } from '../services/service.ts';
import { changeStackGit } from '../stacks/stack-git.ts';
import { previewSettingsOf } from './preview-state.ts';

/** The user of the generated password. */
export const PREVIEW_USER = 'preview';
/** The file name of the `basic-auth` secret in the tasks. */
const USERS_FILE = 'skep-preview-users';

/** The secret with the users of a preview. With `data`, it belongs to the stack of the preview. */
export interface UsersSecret {
  readonly name: string;
  readonly data?: Uint8Array;
}

/** Returns the password that protects the previews, unless they are public or have their own users. */
export const generatedPasswordOf = ({ isPublic, basicAuth, password }: PreviewSettings): string | undefined =>
  isPublic === true || basicAuth !== undefined ? undefined : password;

export const generatedSecretPrefix = (id: string): string => `${id}_skep-users-`;

/** Returns undefined if the previews are public. Without a password, no deploy finds the secret. */
export function usersSecretOf(id: string, settings: PreviewSettings): UsersSecret | undefined {
  const { isPublic, basicAuth, project, password } = settings;
  if (isPublic === true) {
    return undefined;
  }
  if (basicAuth !== undefined || password === undefined) {
    return { name: basicAuth === undefined ? generatedSecretPrefix(id) : qualifiedName(project, basicAuth) };
  }
  const data = new TextEncoder().encode(`${PREVIEW_USER}:${password}\n`);
  return { name: generatedSecretPrefix(id) + sha256Hex(data).slice(0, 6), data };
}

/** Makes all routes of a service require the passwords of a secret. Applying it twice changes nothing. */
export function withUsers(spec: ServiceSpec, users: UsersSecret | undefined): ServiceSpec {
  const { task } = spec;
  const routes = users === undefined ? [] : routesOf(spec);
  const file = { name: USERS_FILE, uid: '0', gid: '0', mode: 0o400 };
  const secrets = [
    ...(task.container.secrets ?? []).filter((each) => !each.file.name.endsWith(USERS_FILE)),
    ...(users === undefined || routes.length === 0 ? [] : [{ secretId: '', secretName: users.name, file }]),
  ];
  const labels = {
    ...Object.fromEntries(Object.entries(spec.labels ?? {}).filter(([, value]) => value !== USERS_FILE)),
    ...Object.fromEntries(routes.map(({ name }) => [routeLabelOf(name, 'basic-auth'), USERS_FILE])),
  };
  return { ...spec, labels, task: { ...task, container: { ...task.container, secrets } } };
}

function isProtected(spec: ServiceSpec, id: string, { name, data }: UsersSecret): boolean {
  const routes = routesOf(spec);
  const { secretName } =
    spec.task.container.secrets?.find(({ file }) => file.name.endsWith(USERS_FILE)) ?? {};
  // A rotation gives the project's secret other names.
  const isExpected = data === undefined ? secretName?.startsWith(`${id}_`) === false : secretName === name;
  return routes.length === 0 || (isExpected && routes.every(({ basicAuth }) => basicAuth === USERS_FILE));
}

function missingUsersOf(tx: ReadTx, { spec }: Service): UsersSecret | undefined {
  const preview = tx.get('preview', spec.labels?.[STACK_LABEL] ?? '');
  const settings = preview?.isAdmitted === true ? previewSettingsOf(tx, preview.source) : undefined;
  if (preview === undefined || settings === undefined || preview.removal !== undefined) {
    return undefined;
  }
  const users = usersSecretOf(preview.id, settings);
  return users === undefined || isProtected(spec, preview.id, users) ? undefined : users;
}

/** Returns the IDs of the services of previews whose domains lack the password of their settings. */
export const unprotectedServices = (tx: ReadTx): string[] =>
  tx
    .list('preview')
    .flatMap(({ id }) => tx.find('service', 'stack', id))
    .flatMap((service) => (missingUsersOf(tx, service) === undefined ? [] : service.id));

/**
 * Adds the password to a service. With `canUpdate` false, or if that update was rolled back, it removes the domains
 * instead, which needs no new task. The next deploy restores them.
 */
export function protectService(tx: WriteTx, id: string, canUpdate: boolean, env: ControlEnv): void {
  const service = tx.get('service', id);
  const users = service && missingUsersOf(tx, service);
  if (service === undefined || users === undefined) {
    return;
  }
  const { spec, updateStatus } = service;
  if (!canUpdate || updateStatus?.state.startsWith('rollback') === true) {
    const labels = Object.entries(spec.labels ?? {}).filter(([key]) => !isRouteLabel(key));
    updateService(tx, { service: id, spec: { ...spec, labels: Object.fromEntries(labels) } });
    return;
  }
  const { name, data } = users;
  if (data !== undefined && tx.byName('secret', name) === undefined) {
    const labels = { [STACK_LABEL]: spec.labels?.[STACK_LABEL] ?? '' };
    createPayload(tx, 'secret', { spec: { name, labels }, data }, env);
  }
  updateService(tx, { service: id, spec: withUsers(spec, users) });
}

/** Generates the password of settings that have none. Their previews are then deployed again. */
export function ensurePassword(tx: WriteTx, source: string, env: ControlEnv): void {
  changeStackGit(tx, source, (git) => {
    const { previews } = git;
    return previews === undefined || previews.password !== undefined
      ? git
      : defined({ ...git, previews: { ...previews, password: env.newId(), setAtMs: previews.setAtMs + 1 } });
  });
}
