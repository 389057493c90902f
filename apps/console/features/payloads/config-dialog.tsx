'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { textOfBase64 } from '../../edit/files/base64.ts';
import type { ConfigRow } from '../../live/rows.ts';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

export function ConfigDialog({
  config,
  onClose,
}: {
  readonly config: ConfigRow;
  readonly onClose: () => void;
}) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const { data, error } = useQuery(config.id, (signal) =>
    call('getConfig', { params: { config: config.id }, signal }),
  );
  const text = data === undefined ? undefined : textOfBase64(data.data);
  return (
    <Dialog onClose={onClose} width="wide" title={config.spec.name}>
      <InlineProblem error={error} />
      {data === undefined && error === undefined ? <Loading rows={4} /> : null}
      {data?.isMasked === true ? <p className="text-muted">{c('maskedText')}</p> : null}
      {data === undefined || data.isMasked === true ? null : (
        <div className="relative rounded-sm border border-line bg-bg">
          <span className="absolute top-1 right-1">
            {text === undefined ? null : <CopyButton text={text} />}
          </span>
          <pre tabIndex={0} aria-label={config.spec.name} className="overflow-x-auto px-3 py-2 leading-5">
            {text ?? t('binary')}
          </pre>
        </div>
      )}
    </Dialog>
  );
}
