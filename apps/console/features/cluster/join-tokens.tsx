'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { joinCommand } from '../nodes/join/join-command.ts';
import { useBlocked } from '../session/blocked.ts';

const ROLES = ['worker', 'manager'] as const;

/** Dialog that shows the join commands and rotates their tokens. */
export function JoinTokens({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('cluster');
  const c = useTranslations('common');
  const n = useTranslations('nodes');
  const blocked = useBlocked('joinToken.rotate');
  const query = useQuery('join-tokens', (signal) => call('getJoinTokens', { signal }));
  const nodes = useRows('nodes');
  const rotateMutation = useMutation(async (role: (typeof ROLES)[number]) => {
    await call('rotateJoinToken', { body: { role } });
    query.reload();
  });
  return (
    <Dialog
      onClose={onClose}
      width="wide"
      title={t('tokens')}
      description={t('tokensRotate')}
      footer={<Button onClick={onClose}>{c('close')}</Button>}
    >
      <div className="space-y-4">
        {query.data === undefined && query.error === undefined ? <Loading rows={2} /> : null}
        {query.data === undefined
          ? null
          : ROLES.map((role) => (
              <section key={role} className="space-y-1">
                <div className="flex items-center justify-between gap-2">
                  <h3 className="font-medium">{n(`roles.${role}`)}</h3>
                  <Button
                    blocked={blocked}
                    busy={rotateMutation.isBusy}
                    aria-label={t('rotateOf', { role: n(`roles.${role}`) })}
                    onClick={() => void rotateMutation.run(role)}
                  >
                    {t('rotate')}
                  </Button>
                </div>
                <CopyField label={n(`roles.${role}`)} text={joinCommand(query.data?.[role] ?? '', nodes)} />
              </section>
            ))}
        <InlineProblem error={rotateMutation.error ?? query.error} />
      </div>
    </Dialog>
  );
}
