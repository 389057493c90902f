'use client';

import { Check } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Permission } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CheckAccess } from './check-access.tsx';
import {
  HOST_PERMISSIONS,
  ROLES,
  permissionsByResource,
  hasPermission,
  type AccessRules,
} from './permissions.ts';

const HostPermissionsDialog = lazyDialog(
  async () => (await import('./host-permissions-dialog.tsx')).HostPermissionsDialog,
);

/** Page with the permission matrix of all roles and an access check for one user. */
export function RolesScreen() {
  const t = useTranslations('roles');
  const cluster = useRows('cluster')[0];
  const query = useQuery('roles', (signal) => call('listRoles', { signal }));
  if (query.data === undefined || cluster === undefined) {
    return (
      <SectionPage page="roles">
        <Pending query={query} errorTitle={t('failed')} />
      </SectionPage>
    );
  }
  const rules: AccessRules = { roles: query.data.items, deployerPermissions: cluster.deployerPermissions };
  return (
    <SectionPage page="roles">
      <div className="grid items-start gap-4 px-4 py-4 sm:px-6 xl:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]">
        <Panel title={t('table')} isFlush className="max-xl:order-last">
          <RoleTable rules={rules} />
        </Panel>
        <div className="min-w-0 space-y-4">
          <CheckAccess rules={rules} />
          <HostPermissions granted={rules.deployerPermissions} />
        </div>
      </div>
    </SectionPage>
  );
}

function RoleTable({ rules }: { readonly rules: AccessRules }) {
  const t = useTranslations('roles');
  const shell = useTranslations('shell');
  return (
    // The table scrolls horizontally if it does not fit, so it must be focusable.
    <div tabIndex={0} role="group" aria-label={t('table')} className="overflow-x-auto">
      <table className="w-full border-collapse sm:min-w-[560px]">
        <thead>
          <tr className="border-b border-line align-bottom text-xs text-muted">
            <th scope="col" className="px-4 py-2 text-start font-medium">
              {t('permission')}
            </th>
            {ROLES.map((role) => (
              <th key={role} scope="col" className="px-2 py-2 font-medium">
                <span className="max-sm:inline-block max-sm:rotate-180 max-sm:whitespace-nowrap max-sm:[writing-mode:vertical-rl]">
                  {shell(`roles.${role}`)}
                </span>
              </th>
            ))}
          </tr>
        </thead>
        {[...permissionsByResource(rules.roles)].map(([kind, permissions]) => (
          <tbody key={kind} className="border-b border-line/60 last:border-0">
            {permissions.map((permission) => (
              <PermissionRow key={permission} permission={permission} rules={rules} />
            ))}
          </tbody>
        ))}
      </table>
    </div>
  );
}

function PermissionRow({
  permission,
  rules,
}: {
  readonly permission: Permission;
  readonly rules: AccessRules;
}) {
  const t = useTranslations('roles');
  return (
    <tr className="hover:bg-raised">
      <th scope="row" className="px-4 py-1 text-start font-normal">
        {t(`permissions.${permission}`)}
      </th>
      {ROLES.map((role) => {
        const isHeld = hasPermission(role, permission, rules);
        return (
          <td key={role} className="px-1 py-1 text-center">
            {isHeld ? (
              <Check size={14} aria-hidden="true" className="inline text-ok" />
            ) : (
              <span aria-hidden="true" className="text-muted">
                –
              </span>
            )}
            <span className="sr-only">{isHeld ? t('yes') : t('no')}</span>
          </td>
        );
      })}
    </tr>
  );
}

function HostPermissions({ granted }: { readonly granted: AccessRules['deployerPermissions'] }) {
  const t = useTranslations('roles');
  const blocked = useBlocked('cluster.write');
  const [isChanging, setChanging] = useState(false);
  return (
    <Panel
      title={t('hostPermissions')}
      actions={
        <Button blocked={blocked} onClick={() => setChanging(true)}>
          {t('edit')}
        </Button>
      }
      isSpaced
    >
      <p className="text-muted">{t('hostPermissionsText')}</p>
      <ul className="space-y-2">
        {HOST_PERMISSIONS.map((permission) => {
          const isGranted = granted.includes(permission);
          return (
            <li key={permission} className="flex items-start gap-2">
              <StateGlyph
                glyph={isGranted ? 'complete' : 'stopped'}
                family={isGranted ? 'ok' : 'off'}
                className="mt-1"
              />
              <span className="min-w-0">
                {t(`permissions.${permission}`)}
                <span className="block text-xs text-muted">
                  <code>{permission}</code> · {isGranted ? t('granted') : t('notGranted')}
                </span>
              </span>
            </li>
          );
        })}
      </ul>
      {isChanging ? <HostPermissionsDialog granted={granted} onClose={() => setChanging(false)} /> : null}
    </Panel>
  );
}
