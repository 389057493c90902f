'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useAction } from '../../api/use-call.ts';
import { AsCommand } from '../controls/as-command.tsx';
import { Button } from '../controls/button.tsx';
import { Field, TextInput } from '../controls/field.tsx';
import { InlineProblem } from '../status/problem.tsx';
import { Dialog } from './dialog.tsx';

interface ConfirmRemovalProps {
  readonly title: string;
  readonly text: string;
  readonly command: string;
  /** Where data is lost the name has to be typed. */
  readonly typeName?: string;
  /** Where something ends that is no object: what the two buttons say. */
  readonly verbs?: { readonly act: string; readonly keep: string };
  readonly act: () => Promise<void>;
  readonly onClose: () => void;
  /** Warnings and options. */
  readonly children?: ReactNode;
}

/** Asks before something is gone for good, with friction in proportion to the loss. */
export function ConfirmRemoval(props: ConfirmRemovalProps) {
  const { title, text, command, typeName, verbs, act, onClose, children } = props;
  const t = useTranslations('common');
  const [typed, setTyped] = useState('');
  const action = useAction(async () => {
    await act();
    onClose();
  });
  const isTyped = typeName === undefined || typed === typeName;
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={title}
      description={text}
      footer={
        <>
          <Button onClick={onClose}>{verbs?.keep ?? t('cancel')}</Button>
          <Button
            tone="danger"
            busy={action.isBusy}
            blocked={isTyped ? undefined : t('typeFirst')}
            onClick={() => void action.run()}
          >
            {verbs?.act ?? t('remove')}
          </Button>
        </>
      }
    >
      <div className="space-y-4">
        {children}
        {typeName === undefined ? null : (
          <Field label={t.rich('typeToConfirm', { name: typeName, code: (chunks) => <code>{chunks}</code> })}>
            {(control) => (
              <TextInput {...control} mono value={typed} onChange={(event) => setTyped(event.target.value)} />
            )}
          </Field>
        )}
        <InlineProblem error={action.error} />
        <AsCommand command={command} />
      </div>
    </Dialog>
  );
}
