'use client';

import { Download, Upload } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call, operationUrl } from '../../api/call.ts';
import { ApiError } from '../../api/http.ts';
import { useMutation } from '../../api/use-request.ts';
import type { TaskRow } from '../../live/rows.ts';
import { pickFiles } from '../../ui/browser/pick-files.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

/** Tab that transfers a task's files, and shows the command that forwards one of its ports. */
export function TaskAccess({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task.access');
  const [port, setPort] = useState('80');
  const isValid = /^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535;
  const name = task.slot > 0 ? `${task.serviceName}.${String(task.slot)}` : task.id;
  return (
    <div className="grid items-start gap-4 px-4 py-4 sm:px-6 lg:grid-cols-2">
      <Files taskId={task.id} />
      <Panel title={t('forward')}>
        <div className="space-y-3">
          <TextField
            mono
            label={t('port')}
            hint={t('portHint')}
            error={isValid ? undefined : t('portInvalid')}
            value={port}
            onChange={setPort}
          />
          {isValid ? (
            <CopyField
              label={t('command')}
              text={`swarm port-forward ${name} ${Number(port) < 1024 ? ':' : ''}${port}`}
            />
          ) : null}
        </div>
      </Panel>
    </div>
  );
}

function Files({ taskId }: { readonly taskId: string }) {
  const t = useTranslations('task.access');
  const [path, setPath] = useState('/tmp');
  const [uploaded, setUploaded] = useState<string>();
  const blocked = useBlocked('task.exec') ?? (path === '' ? t('pathRequired') : undefined);
  const params = { task: taskId };
  const targetOf = (file: File) => ({ params, query: { path: `${path.replace(/\/+$/, '')}/${file.name}` } });
  const transfer = useMutation((work: () => Promise<void>) => {
    setUploaded(undefined);
    return work();
  });
  const send = async (file: File) => {
    setUploaded((await call('uploadTaskFile', { ...targetOf(file), body: file })).path);
  };
  const replacement = useConfirmation((file: File) => ({
    title: t('replaceTitle', { name: file.name }),
    text: t('replaceText'),
    confirm: t('replace'),
    act: () => void transfer.run(() => send(file)),
  }));
  const upload = async () => {
    const [file] = await pickFiles({ multiple: false });
    if (file !== undefined) {
      await transfer.run(async () => ((await exists(targetOf(file))) ? replacement.open(file) : send(file)));
    }
  };
  return (
    <Panel title={t('files')}>
      <div className="space-y-3">
        <TextField mono label={t('path')} hint={t('pathHint')} value={path} onChange={setPath} />
        <div className="flex flex-wrap gap-2">
          <Button
            icon={<Download size={14} />}
            blocked={blocked}
            onClick={() => void transfer.run(() => download(taskId, path))}
          >
            {t('download')}
          </Button>
          <Button
            icon={<Upload size={14} />}
            blocked={blocked}
            busy={transfer.isBusy}
            onClick={() => void upload()}
          >
            {t('upload')}
          </Button>
        </div>
        <p role="status" className="break-all text-muted">
          {uploaded === undefined ? null : t('uploaded', { path: uploaded })}
        </p>
        <InlineProblem error={transfer.error} />
      </div>
      {replacement.dialog}
    </Panel>
  );
}

async function exists(input: { params: { task: string }; query: { path: string } }): Promise<boolean> {
  try {
    await call('statTaskPath', input);
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.problem.code === 'not_found') {
      return false;
    }
    throw error;
  }
}

/** Checks the path first, because a browser does not show why a download failed. */
async function download(task: string, path: string): Promise<void> {
  const { linkTarget = path } = await call('statTaskPath', { params: { task }, query: { path } });
  const input = { params: { task }, query: { path: linkTarget } };
  const { type } = await call('statTaskPath', input);
  const link = document.createElement('a');
  link.href = operationUrl(type === 'file' ? 'downloadTaskFile' : 'downloadTaskArchive', input);
  link.download = '';
  link.click();
}
