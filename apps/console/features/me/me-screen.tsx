'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import {
  setPreferences,
  usePreferences,
  type Density,
  type LocalePreference,
  type ThemePreference,
  type TimeStyle,
} from '../../ui/browser/preferences.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Banner, Fact, FactsPanel, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { PASSWORD_LENGTH_MIN } from '../session/password-length.ts';
import { useMe } from '../session/session.tsx';
import { KEY_GROUPS } from './key-groups.ts';
import { KeyList } from './key-list.tsx';
import { SecondFactorPanel } from './second-factor-panel.tsx';

const THEMES: readonly ThemePreference[] = ['system', 'dark', 'light'];
const LOCALES: readonly LocalePreference[] = ['system', 'en', 'fr'];
const DENSITIES: readonly Density[] = ['compact', 'comfortable'];
const TIMES: readonly TimeStyle[] = ['relative', 'local', 'utc'];

/** Page for the current user's browser preferences and password. */
export function MeScreen() {
  const t = useTranslations('me');
  const shell = useTranslations('shell');
  const me = useMe();
  const preferences = usePreferences();
  return (
    <Page title={t('title')} width="reading">
      <div className="grid items-start gap-4 px-4 sm:px-6 lg:grid-cols-2">
        <Panel title={t('appearance')}>
          <div className="space-y-4">
            <SelectField
              className="max-w-64 capitalize"
              label={t('theme')}
              value={preferences.theme}
              values={THEMES}
              name={(each) => shell(`themes.${each}`)}
              onChange={(theme) => setPreferences({ theme })}
            />
            <SelectField
              className="max-w-64"
              label={t('language')}
              value={preferences.locale}
              values={LOCALES}
              name={(each) => (each === 'system' ? t('browser') : each === 'en' ? 'English' : 'Français')}
              onChange={(locale) => {
                setPreferences({ locale });
                if (locale !== 'system') {
                  // The locale applies immediately. The account stores it for other browsers.
                  void call('updateMe', { body: { locale } }).catch(() => undefined);
                }
              }}
            />
            <SelectField
              className="max-w-64"
              label={t('density')}
              value={preferences.density}
              values={DENSITIES}
              name={(each) => t(`densities.${each}`)}
              onChange={(density) => setPreferences({ density })}
            />
            <SelectField
              className="max-w-64"
              label={t('time')}
              value={preferences.time}
              values={TIMES}
              name={(each) => t(`times.${each}`)}
              onChange={(time) => setPreferences({ time })}
            />
          </div>
        </Panel>
        <div className="space-y-4">
          <FactsPanel title={t('account')}>
            <Fact name={t('name')}>{me?.name ?? ''}</Fact>
            <Fact name={t('role')}>
              {me === undefined ? '' : shell(`roles.${me.isProjectMember === true ? 'none' : me.role}`)}
            </Fact>
          </FactsPanel>
          {me?.via === 'session' && me.isSsoUser !== true ? <Password /> : null}
          {me?.via === 'session' && me.isSsoUser !== true ? <SecondFactorPanel /> : null}
        </div>
        <Panel title={t('keyboard')} className="lg:col-span-2">
          <div className="space-y-4">
            <Checkbox
              label={t('singleKeys')}
              hint={t('singleKeysHint')}
              checked={preferences.singleKeys}
              onChange={(singleKeys) => setPreferences({ singleKeys })}
            />
            <KeyList groups={KEY_GROUPS} />
          </div>
        </Panel>
      </div>
    </Page>
  );
}

function Password() {
  const t = useTranslations('me');
  const [current, setCurrent] = useState('');
  const [newPassword, setNewPassword] = useState('');
  const [isDone, setDone] = useState(false);
  const action = useMutation(async () => {
    setDone(false);
    await call('updateMe', { body: { password: { current, new: newPassword } } });
    setCurrent('');
    setNewPassword('');
    setDone(true);
  });
  return (
    <Panel title={t('password')}>
      <Form className="space-y-4" error={action.error} onSubmit={() => void action.run()}>
        <TextField
          label={t('currentPassword')}
          type="password"
          autoComplete="current-password"
          className="max-w-64"
          value={current}
          onChange={setCurrent}
        />
        <TextField
          label={t('newPassword')}
          hint={t('newPasswordHint')}
          type="password"
          autoComplete="new-password"
          className="max-w-64"
          value={newPassword}
          onChange={setNewPassword}
        />
        <InlineProblem
          error={action.error}
          messages={{ unauthenticated: t('wrongPassword'), permission_denied: t('wrongPassword') }}
        />
        {isDone ? (
          <Banner tone="ok" role="status">
            {t('passwordChanged')}
          </Banner>
        ) : null}
        <Button
          type="submit"
          busy={action.isBusy}
          blocked={newPassword.length < PASSWORD_LENGTH_MIN ? t('newPasswordHint') : undefined}
        >
          {t('changePassword')}
        </Button>
      </Form>
    </Panel>
  );
}
