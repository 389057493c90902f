import { decodeText, defined } from '@skep/kernel';
import type { ContainerSpec, HostAccess } from '@skep/model';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { notSent } from './payloads.ts';
import type { StackContext } from './stack-context.ts';

type Privileges = NonNullable<ContainerSpec['privileges']>;
type Confinement = Pick<HostAccess, 'appArmorProfile' | 'systemPaths'>;
type Settings = Privileges & Confinement;

const DEFAULT_OPTIONS: ReadonlySet<string> = new Set(['seccomp=builtin', 'writable-cgroups=false']);

const DEFAULT_PROFILES: ReadonlySet<string> = new Set(['docker-default', 'skep-default']);

/** Splits `security_opt` into Docker's `Privileges` and the settings that only `hostAccess` has. */
export function toSecurity(
  { security_opt: options }: ComposeService,
  path: DocumentPath,
  context: StackContext,
): { readonly privileges: Privileges | undefined; readonly confinement: Confinement } {
  const found: Settings = {};
  for (const [index, option] of (options ?? []).entries()) {
    const [, name = '', value = ''] = /^([^:=]*)[:=]?(.*)$/s.exec(option) ?? [];
    const at = [...path, 'security_opt', index];
    const change = DEFAULT_OPTIONS.has(`${name}=${value}`) ? {} : changeOf(name, value, { at, context });
    if (change === undefined) {
      const message = `unsupported security option "${option.slice(0, 80)}"; use no-new-privileges, seccomp, apparmor=PROFILE, systempaths=unconfined or label`;
      context.report({ severity: 'error', path: at, message });
    }
    Object.assign(found, change, change?.seLinux && { seLinux: { ...found.seLinux, ...change.seLinux } });
  }
  const { appArmorProfile, systemPaths, ...privileges } = defined<Settings>(found);
  return {
    privileges: Object.keys(privileges).length === 0 ? undefined : privileges,
    confinement: { appArmorProfile, systemPaths },
  };
}

/** Returns the settings of one option, or undefined for an unknown option. */
function changeOf(
  name: string,
  value: string,
  { at, context }: { readonly at: DocumentPath; readonly context: StackContext },
): Settings | undefined {
  switch (name) {
    case 'no-new-privileges':
      return value === 'false' ? {} : { noNewPrivileges: true };
    case 'seccomp':
      return value === 'unconfined'
        ? { seccomp: { mode: 'unconfined' } }
        : { seccomp: { mode: 'custom', profile: readProfile(value, at, context) } };
    case 'apparmor':
      return appArmorOf(value);
    case 'systempaths':
      return value === 'unconfined' ? { systemPaths: value } : undefined;
    case 'label': {
      const [key = '', ...rest] = value.split(':');
      const isSetting = ['user', 'role', 'type', 'level'].includes(key);
      return key === 'disable'
        ? { seLinux: { disable: true } }
        : isSetting
          ? { seLinux: { [key]: rest.join(':') } }
          : undefined;
    }
    default:
      return undefined;
  }
}

/** Sets both fields, so that the last `apparmor` option wins, as in Docker. */
function appArmorOf(profile: string): Settings {
  return profile === 'unconfined'
    ? { appArmor: { mode: 'disabled' }, appArmorProfile: undefined }
    : { appArmor: undefined, appArmorProfile: DEFAULT_PROFILES.has(profile) ? undefined : profile };
}

function readProfile(file: string, path: DocumentPath, { files, report }: StackContext): string {
  // Docker's API and an export have the profile itself.
  if (/^\s*\{/.test(file)) {
    return file;
  }
  const bytes = files.read(file);
  const text = bytes === undefined ? undefined : decodeText(bytes, file);
  if (text?.ok !== true) {
    const message = text === undefined ? notSent(file, 'or use seccomp:unconfined') : text.error.message;
    report({ severity: 'error', path, message });
  }
  return text?.ok === true ? text.value : '';
}
