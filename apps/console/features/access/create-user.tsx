'use client';

import { useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Field, TextInput } from '../../ui/controls/field.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import type { UserRole } from './may-do.ts';
import { LinkToSend, makeLink, usePasswordWay, type MadeLink } from './password-way.tsx';
import { RoleField } from './role-field.tsx';

/** A new person: name, role, and how they get their password. */
export function CreateUser({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('access');
  const c = useTranslations('common');
  const [typedName, setName] = useState('');
  const [role, setRole] = useState<UserRole>('viewer');
  const [link, setLink] = useState<MadeLink>();
  const way = usePasswordWay();
  const name = typedName.trim();
  // When only the link failed, the next try must not make the person again.
  const made = useRef<string>(undefined);
  const action = useAction(async () => {
    if (made.current !== name) {
      const { password } = way;
      await call('createUser', { body: { name, role, ...(password === undefined ? {} : { password }) } });
      made.current = name;
    }
    if (way.password === undefined) {
      setLink(await makeLink(name));
    } else {
      onClose();
    }
  });
  const missing = name === '' ? t('nameMissing') : way.missing;
  if (link !== undefined) {
    return (
      <Dialog
        open
        onOpenChange={onClose}
        isModal
        title={t('linkTitle', { name })}
        footer={
          <Button tone="primary" onClick={onClose}>
            {t('sent')}
          </Button>
        }
      >
        <LinkToSend name={name} link={link} />
      </Dialog>
    );
  }
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={t('create')}
      isModal={way.password !== undefined && way.password !== ''}
      footer={
        <>
          <Button onClick={onClose}>{c('cancel')}</Button>
          <Button tone="primary" type="submit" form="create-user" busy={action.isBusy} blocked={missing}>
            {c('create')}
          </Button>
        </>
      }
    >
      <form
        id="create-user"
        className="space-y-4"
        onSubmit={(event) => {
          event.preventDefault();
          if (missing === undefined) {
            void action.run();
          }
        }}
      >
        <Field label={c('name')} hint={t('nameHint')}>
          {(control) => (
            <TextInput
              {...control}
              autoFocus
              autoCapitalize="none"
              value={typedName}
              onChange={(event) => setName(event.target.value)}
            />
          )}
        </Field>
        <RoleField value={role} onChange={setRole} />
        {way.fields}
        <InlineProblem error={action.error} />
      </form>
    </Dialog>
  );
}
