'use client';

import { useState, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { PASSWORD_LENGTH_MIN } from '../session/password-length.ts';
import { welcomeLink } from './users.ts';

const METHODS = ['link', 'typed'] as const;

/** Form state for setting a user's password. `password` is undefined if the user gets a one-time link. */
export interface PasswordSetup {
  readonly password: string | undefined;
  /** Validation error, if any. */
  readonly missing: string | undefined;
  readonly fields: ReactNode;
}

/** Offers a one-time link or a typed password. The link is safer, so it is the default. */
export function usePasswordSetup(): PasswordSetup {
  const t = useTranslations('access');
  const [method, setMethod] = useState<(typeof METHODS)[number]>('link');
  const [typed, setTyped] = useState('');
  const isTyped = method === 'typed';
  return {
    password: isTyped ? typed : undefined,
    missing: isTyped && typed.length < PASSWORD_LENGTH_MIN ? t('passwordShort') : undefined,
    fields: (
      <>
        <SelectField
          label={t('passwordMethod')}
          hint={t(`passwordMethodText.${method}`)}
          value={method}
          values={METHODS}
          name={(each) => t(`passwordMethods.${each}`)}
          onChange={setMethod}
        />
        {isTyped ? (
          <TextField
            label={t('password')}
            hint={t('passwordShort')}
            type="password"
            autoComplete="new-password"
            autoFocus
            value={typed}
            onChange={setTyped}
          />
        ) : null}
      </>
    ),
  };
}

export interface PasswordLink {
  readonly name: string;
  readonly url: string;
  readonly expiresAtMs: number;
}

/**
 * Creates a one-time password link. It uses the browser's origin, which can differ from the manager's advertised
 * address.
 */
export async function createPasswordLink(name: string): Promise<PasswordLink> {
  const { token, expiresAtMs } = await call('createPasswordLink', { params: { user: name } });
  return { name, url: welcomeLink(window.location.origin, name, token), expiresAtMs };
}

export function PasswordLinkDialog({
  link,
  onClose,
}: {
  readonly link: PasswordLink;
  readonly onClose: () => void;
}) {
  const { name } = link;
  const t = useTranslations('access');
  const format = useFormatter();
  return (
    <Dialog
      isModal
      title={t('linkTitle', { name })}
      onClose={onClose}
      footer={
        <Button tone="primary" onClick={onClose}>
          {t('linkCopied')}
        </Button>
      }
    >
      <div className="space-y-3">
        <Banner tone="warn">{t('linkOnce')}</Banner>
        <CopyField label={t('copyLink')} text={link.url} />
        <p className="text-muted">
          {t('linkText', {
            name,
            end: format.dateTime(link.expiresAtMs, { dateStyle: 'medium', timeStyle: 'short' }),
          })}
        </p>
      </div>
    </Dialog>
  );
}
