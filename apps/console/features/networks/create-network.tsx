'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { useSettled } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Checkbox, Field, TextInput } from '../../ui/controls/field.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Asks what a new network is called, and who may reach it. */
export function CreateNetwork({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('networks');
  const c = useTranslations('common');
  const settled = useSettled();
  const [name, setName] = useState('');
  const [subnet, setSubnet] = useState('');
  const [isAttachable, setAttachable] = useState(true);
  const [isInternal, setInternal] = useState(false);
  const action = useAction(async () => {
    const { rev } = await call('createNetwork', {
      body: {
        name: name.trim(),
        driver: 'overlay',
        ...(isAttachable ? { attachable: true } : {}),
        ...(isInternal ? { internal: true } : {}),
        ...(subnet.trim() === '' ? {} : { ipam: { configs: [{ subnet: subnet.trim() }] } }),
      },
    });
    await settled(rev);
    onClose();
  });
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={t('create')}
      footer={
        <>
          <Button onClick={onClose}>{c('cancel')}</Button>
          <Button tone="primary" busy={action.isBusy} onClick={() => void action.run()}>
            {c('create')}
          </Button>
        </>
      }
    >
      <form
        className="space-y-4"
        onSubmit={(event) => {
          event.preventDefault();
          void action.run();
        }}
      >
        <Field label={c('name')}>
          {(control) => (
            <TextInput
              {...control}
              mono
              autoFocus
              value={name}
              onChange={(event) => setName(event.target.value)}
            />
          )}
        </Field>
        <Field label={t('subnet')} hint={t('subnetHint')}>
          {(control) => (
            <TextInput
              {...control}
              mono
              example="10.0.7.0/24"
              value={subnet}
              onChange={(event) => setSubnet(event.target.value)}
            />
          )}
        </Field>
        <Checkbox
          label={t('attachable')}
          hint={t('attachableHint')}
          checked={isAttachable}
          onChange={setAttachable}
        />
        <Checkbox
          label={t('internal')}
          hint={t('internalHint')}
          checked={isInternal}
          onChange={setInternal}
        />
        <InlineProblem error={action.error} />
        <button type="submit" className="hidden" aria-hidden="true" tabIndex={-1} />
      </form>
    </Dialog>
  );
}
