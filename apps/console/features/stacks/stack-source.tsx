'use client';

import { Download, Eye, FilePen } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { hideSecrets } from '@skep/kernel/hide-secrets';

import { call } from '../../api/call.ts';
import { useQuery, type QueryResult } from '../../api/use-request.ts';
import { YamlEditor } from '../../components/changes/yaml-editor.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
import { download } from '../../ui/browser/download.ts';
import { Button, IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { MaskedValue } from '../../ui/controls/masked-value.tsx';
import { Fact, FactsPanel, Panel } from '../../ui/layout/panel.tsx';
import { Empty, Pending } from '../../ui/layout/states.tsx';
import { useForbidden } from '../session/blocked.ts';
import { StackDrift } from './stack-drift.tsx';
import type { StackDriftState } from './use-stack-drift.ts';

interface StackSourceProps {
  readonly name: string;
  readonly revision: number | undefined;
  readonly services: readonly SummarisedService[];
  readonly drift: StackDriftState;
}

/** Tab that shows the deployed Compose file beside an export of the running services, and the drift. */
export function StackSource({ name, revision, services, drift }: StackSourceProps) {
  const t = useTranslations('stacks');
  const forbidden = useForbidden('stack.write');
  const state = services.map(({ service }) => `${service.id} ${String(service.version)}`).join();
  const key = `${name} ${String(revision)}`;
  const deployed = useQuery(revision === undefined || forbidden !== undefined ? undefined : key, (signal) =>
    call('getStackSource', { params: { stack: name }, query: { revision }, signal }),
  );
  const running = useQuery(forbidden === undefined ? `${key} ${state}` : undefined, (signal) =>
    call('exportStack', { params: { stack: name }, signal }),
  );
  if (forbidden !== undefined) {
    return <Empty title={t('sourceHidden')}>{forbidden}</Empty>;
  }
  const variables = Object.entries(deployed.data?.variables ?? {});
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      {revision === undefined ? null : <StackDrift name={name} revision={revision} drift={drift} />}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        {revision === undefined ? (
          <Panel title={t('deployedText')}>
            <p className="font-medium">{t('noSource')}</p>
            <p className="mt-1 text-muted">{t('noSourceText')}</p>
          </Panel>
        ) : (
          <TextPanel
            title={t('deployedTextOf', { revision })}
            label={t('sourceLabel', { name })}
            file={`${name}.v${String(revision)}.yaml`}
            query={deployed}
          />
        )}
        <TextPanel
          title={t('runningText')}
          label={t('runningLabel', { name })}
          file={`${name}.yaml`}
          query={running}
          edit={routes.newStack({ from: name, text: 'running' })}
        />
      </div>
      {variables.length === 0 ? null : (
        <FactsPanel title={t('variables')}>
          {variables.map(([variable, value]) => (
            <Fact key={variable} name={<code>{variable}</code>}>
              <MaskedValue name={variable} value={value} />
            </Fact>
          ))}
        </FactsPanel>
      )}
    </div>
  );
}

interface TextPanelProps {
  readonly title: string;
  readonly label: string;
  /** File name for the download. */
  readonly file: string;
  readonly query: QueryResult<{ readonly source: string }>;
  /** URL of the editor for this text. */
  readonly edit?: string;
}

function TextPanel({ title, label, file, query: { data, error, reload }, edit }: TextPanelProps) {
  const t = useTranslations('stacks');
  const c = useTranslations('common');
  const s = useTranslations('service');
  const [isRevealed, setRevealed] = useState(false);
  const source = data?.source ?? '';
  const text = useMemo(() => (isRevealed ? source : hideSecrets(source)), [isRevealed, source]);
  return (
    <Panel
      title={title}
      isFlush
      actions={
        data === undefined ? null : (
          <>
            {text === source ? null : (
              <Button tone="ghost" icon={<Eye size={14} />} onClick={() => setRevealed(true)}>
                {s('yamlReveal')}
              </Button>
            )}
            {edit === undefined ? null : (
              <LinkButton href={edit} tone="ghost" icon={<FilePen size={14} strokeWidth={1.75} />}>
                {t('editRunning')}
              </LinkButton>
            )}
            <CopyButton text={data.source} label={c('copyText')} />
            <IconButton
              label={t('downloadAs', { file })}
              onClick={() => {
                download(file, data.source, 'application/yaml');
              }}
            >
              <Download size={14} />
            </IconButton>
          </>
        )
      }
    >
      {data === undefined ? (
        <Pending query={{ error, reload }} errorTitle={t('sourceFailed')} rows={6} />
      ) : (
        <div className="h-[max(320px,calc(100dvh-290px))] overflow-hidden rounded-b-md">
          <YamlEditor key={text} text={text} label={label} />
        </div>
      )}
    </Panel>
  );
}
