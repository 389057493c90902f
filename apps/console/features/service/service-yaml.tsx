'use client';

import { Download, Eye } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { hideSecrets } from '@skep/kernel/hide-secrets';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { RestoredDraft } from '../../components/changes/restored-draft.tsx';
import { YamlEditor } from '../../components/changes/yaml-editor.tsx';
import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { download } from '../../ui/browser/download.ts';
import { Button, IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { useForbidden } from '../session/blocked.ts';
import { useUserDraft } from '../session/use-user-draft.ts';
import { TextEditor, type TextDraft } from './text-editor.tsx';

/** Tab that shows a service as a Compose file. It is editable with the `service.write` permission. */
export function ServiceYaml({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  const s = useTranslations('stacks');
  const forbidden = useForbidden('service.write');
  const { name } = service.spec;
  const { data, error, reload } = useQuery(`${service.id} ${String(service.version)}`, (signal) =>
    call('exportService', { params: { service: service.id }, signal }),
  );
  const live = data?.source;
  const base = useMemo<TextDraft | undefined>(
    () => (live === undefined ? undefined : { text: live, from: live }),
    [live],
  );
  const draft = useUserDraft<TextDraft>(`service/${service.id}/text`, base);
  const masked = useMemo(() => hideSecrets(live ?? ''), [live]);
  const [isRevealed, setRevealed] = useState(false);
  if (live === undefined || draft.value === undefined) {
    return <Pending query={{ error, reload }} errorTitle={t('yamlFailed')} />;
  }
  // The text follows the live service until the user edits it.
  const isEdited = draft.value.text !== draft.value.from;
  const value = isEdited ? draft.value : { text: live, from: live };
  // The masked text is read-only, so that a mask can never be saved as a value.
  const isMasked = !isRevealed && !isEdited && masked !== live;
  const label = t('yamlLabel', { name });
  const file = `${name}.yaml`;
  const actions = (
    <>
      <CopyButton text={value.text} label={t('copyYaml')} />
      <IconButton
        label={s('downloadAs', { file })}
        onClick={() => {
          download(file, value.text, 'application/yaml');
        }}
      >
        <Download size={14} />
      </IconButton>
    </>
  );
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <StackBanner service={service} />
      {isEdited && draft.restoredAtMs !== undefined ? <RestoredDraft savedAtMs={draft.restoredAtMs} /> : null}
      {isEdited && value.from !== live ? (
        <Banner tone="warn" role="status">
          {t('yamlConcurrentChange')}
        </Banner>
      ) : null}
      {forbidden === undefined && !isMasked ? (
        <TextEditor
          service={service}
          label={label}
          value={value}
          isEdited={isEdited}
          actions={
            <>
              {isEdited ? (
                <Button tone="ghost" onClick={draft.discard}>
                  {t('yamlDiscard')}
                </Button>
              ) : null}
              {actions}
            </>
          }
          onChange={(text) => {
            setRevealed(true);
            draft.set({ text, from: value.from });
            if (text === value.from) {
              draft.done();
            }
          }}
          onDone={draft.done}
        />
      ) : (
        <Panel
          title={t('yamlTitle')}
          isFlush
          actions={
            <>
              {isMasked ? (
                <Button icon={<Eye size={14} />} onClick={() => setRevealed(true)}>
                  {forbidden === undefined ? t('yamlRevealToEdit') : t('yamlReveal')}
                </Button>
              ) : null}
              {actions}
            </>
          }
        >
          <div className="h-[max(320px,calc(100dvh-290px))] overflow-hidden rounded-b-md">
            <YamlEditor text={isMasked ? masked : value.text} label={label} />
          </div>
        </Panel>
      )}
    </div>
  );
}

/** Banner that explains the effect of an edit on the service's stack and links to the stack's editor. */
function StackBanner({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  const forbidden = useForbidden('stack.write');
  const stack = stackOf(service.spec.labels);
  return stack === undefined ? null : (
    <Banner
      tone="off"
      actions={
        forbidden === undefined ? (
          <LinkButton href={routes.newStack({ from: stack, text: 'running' })}>
            {t('yamlStackEdit')}
          </LinkButton>
        ) : null
      }
    >
      {t('yamlStack', { stack })}
    </Banner>
  );
}
