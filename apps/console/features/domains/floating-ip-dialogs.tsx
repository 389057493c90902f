'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { FloatingIpView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { toProblem } from '../../ui/status/problem.tsx';

const MODES = ['vrrp', 'hook'] as const;
const NO_HOOK = { statusUrl: '', statusField: '', assignUrl: '', assignBody: '' };
const EXAMPLE_URL = 'https://api.hetzner.cloud/v1/floating_ips/4711';

interface DialogProps {
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

export function SetFloatingIpDialog(props: DialogProps & { readonly current: FloatingIpView | null }) {
  const { current, onSaved, onClose } = props;
  const t = useTranslations('domains.floatingIp');
  const c = useTranslations('cluster');
  const [mode, setMode] = useState<(typeof MODES)[number]>(current?.hook === undefined ? 'vrrp' : 'hook');
  const [form, setForm] = useState({
    ...(current?.hook ?? NO_HOOK),
    address: current?.address ?? '',
    caPem: current?.hook?.caPem ?? '',
    token: '',
  });
  const action = useMutation(async () => {
    const { address, caPem, token, ...requests } = form;
    const hook = { ...requests, ...(caPem === '' ? {} : { caPem }), ...(token === '' ? {} : { token }) };
    await call('putFloatingIp', { body: { address: address.trim(), ...(mode === 'hook' ? { hook } : {}) } });
    onSaved();
    onClose();
  });
  const rejected = action.error === undefined ? [] : (toProblem(action.error).errors ?? []);
  const field = (name: keyof typeof form) => ({
    label: t(`labels.${name}`),
    hint: t(`hints.${name}`, { variable: '{server-id}' }),
    error: rejected.find(({ path }) => path.split('.').at(-1) === name)?.message,
    value: form[name],
    onChange: (text: string) => {
      action.clear();
      setForm({ ...form, [name]: text });
    },
  });
  const input = (name: keyof typeof form, example: string) => (
    <TextField {...field(name)} example={example} mono autoCapitalize="none" />
  );
  return (
    <ActionDialog isForm title={t('title')} confirm={c('save')} action={action} onClose={onClose}>
      {input('address', '192.168.1.50')}
      <SelectField
        label={t('labels.mode')}
        hint={t(`hints.${mode}`)}
        value={mode}
        values={MODES}
        name={(each) => t(`modes.${each}`)}
        onChange={setMode}
      />
      {mode === 'hook' ? (
        <>
          {input('statusUrl', EXAMPLE_URL)}
          {input('statusField', 'floating_ip.server')}
          {input('assignUrl', `${EXAMPLE_URL}/actions/assign`)}
          {input('assignBody', '{"server": {server-id}}')}
          <TextField {...field('token')} type="password" autoComplete="new-password" mono />
          <TextAreaField {...field('caPem')} rows={2} />
        </>
      ) : null}
    </ActionDialog>
  );
}

export function RemoveFloatingIpDialog({
  address,
  onSaved,
  onClose,
}: DialogProps & { readonly address: string }) {
  const t = useTranslations('domains.floatingIp');
  const action = useMutation(async () => {
    await call('removeFloatingIp', {});
    onSaved();
    onClose();
  });
  return (
    <ActionDialog
      title={t('removeTitle', { address })}
      description={t('removeText')}
      confirm={t('remove')}
      tone="danger"
      command="swarm floating-ip rm"
      action={action}
      onClose={onClose}
    />
  );
}
