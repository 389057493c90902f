'use client';

import { Download, FileText, Folder, Link2, Upload } from 'lucide-react';
import { useEffect, useMemo, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumeFileView, VolumeView } from '@skep/contract';

import { call, operationUrl } from '../../../api/call.ts';
import { useMutation, useQuery } from '../../../api/use-request.ts';
import { pickFiles } from '../../../ui/browser/pick-files.ts';
import { useQueryState } from '../../../ui/browser/query-state.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { Bytes, MutedTime } from '../../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { DataTable, type Column } from '../../../ui/table/data-table.tsx';
import { Allowed } from '../../session/allowed.tsx';
import { useBlocked, useForbidden } from '../../session/blocked.ts';
import { joinPath, formatMode, breadcrumbsOf } from './volume-paths.ts';

const ICONS = { file: FileText, folder: Folder, link: Link2, other: FileText } as const;

/** File browser for a volume, with download and upload. */
export function VolumeFiles({ volume }: { readonly volume: VolumeView }) {
  const t = useTranslations('volumes');
  const forbidden = useForbidden('volume.read');
  return (
    <Allowed title={t('noContent')} forbidden={forbidden}>
      <Files volume={volume} />
    </Allowed>
  );
}

function Files({ volume }: { readonly volume: VolumeView }) {
  const t = useTranslations('volumes');
  const { name, nodeId } = volume;
  const [path, setPath] = useQueryState('path', '/');
  const blocked = useBlocked('volume.write');
  const query = useQuery(`${nodeId}/${name}${path}`, (signal) =>
    call('listVolumeFiles', { params: { volume: name }, query: { node: nodeId, path }, signal }),
  );
  // Keep the listing during a reload of the same directory, but not when the path changes.
  const folder = query.isLoading && query.data?.path !== path ? undefined : query.data;
  const [uploadingName, setUploadingName] = useState<string>();
  const upload = useMutation(async (files: readonly File[]) => {
    try {
      for (const file of files) {
        setUploadingName(file.name);
        await call('uploadVolumeFile', {
          params: { volume: name },
          query: { node: nodeId, path: joinPath(path, file.name) },
          body: file,
        });
      }
    } finally {
      setUploadingName(undefined);
      query.reload();
    }
  });
  // An incomplete listing cannot rule out that a file exists.
  const mayExist = (file: File) =>
    folder === undefined || folder.isTruncated || folder.items.some((item) => item.name === file.name);
  const replacement = useConfirmation((files: readonly File[]) => ({
    title: t('replaceTitle', { count: files.filter(mayExist).length }),
    text: t('replaceText'),
    confirm: t('replace'),
    children: (
      <ul className="mono break-all">
        {files.filter(mayExist).map((file) => (
          <li key={file.name}>{file.name}</li>
        ))}
      </ul>
    ),
    act: () => void upload.run(files),
  }));
  const choose = async () => {
    const files = await pickFiles({ multiple: true });
    if (files.some(mayExist)) {
      replacement.open(files);
    } else if (files.length > 0) {
      await upload.run(files);
    }
  };
  const columns = useColumns({ volume, path, onOpen: setPath });
  const currentCrumb = useRef<HTMLSpanElement>(null);
  const shownPath = useRef(path);
  useEffect(() => {
    // The button that opened the directory has unmounted, so restore the focus.
    if (shownPath.current !== path && document.activeElement === document.body) {
      currentCrumb.current?.focus();
    }
    shownPath.current = path;
  }, [path]);
  return (
    <Panel
      isFlush
      title={
        <span className="flex flex-wrap items-center gap-x-1 whitespace-normal">
          {breadcrumbsOf(path).map((step, at, all) => (
            <span key={step.path} className="inline-flex items-center gap-1">
              {at > 1 ? <span className="text-muted">/</span> : null}
              {at === all.length - 1 ? (
                <span ref={currentCrumb} tabIndex={-1} aria-current="page" className="break-all">
                  {at === 0 ? t('content') : step.name}
                </span>
              ) : (
                <button
                  type="button"
                  className="link text-left font-normal break-all text-muted"
                  onClick={() => setPath(step.path)}
                >
                  {at === 0 ? t('content') : step.name}
                  {at === 0 ? ' /' : ''}
                </button>
              )}
            </span>
          ))}
        </span>
      }
      actions={
        <>
          <DownloadLink
            href={operationUrl('downloadVolume', { params: { volume: name }, query: { node: nodeId, path } })}
            label={t('downloadAll')}
          />
          <Button
            icon={<Upload size={14} />}
            blocked={blocked}
            busy={upload.isBusy}
            onClick={() => void choose()}
          >
            {t('upload')}
          </Button>
        </>
      }
    >
      {uploadingName === undefined ? null : (
        <p role="status" className="px-4 py-2 text-muted">
          {t('uploading', { name: uploadingName })}
        </p>
      )}
      <InlineProblem error={upload.error} padding="p-4" />
      {query.error !== undefined || folder === undefined ? (
        <Pending query={query} errorTitle={t('listFailed')} rows={4} />
      ) : folder.items.length === 0 ? (
        <p className="px-4 py-6 text-muted">{t('emptyDirectory')}</p>
      ) : (
        <>
          {folder.isTruncated ? (
            <div className="p-4">
              <Banner tone="warn">{t('truncated', { count: folder.items.length })}</Banner>
            </div>
          ) : null}
          <DataTable
            label={t('content')}
            columns={columns}
            rows={folder.items}
            rowKey={(file) => file.name}
            initialSort="name"
            card={(file) => (
              <div className="flex items-center justify-between gap-3">
                <FileName file={file} volume={volume} path={path} onOpen={setPath} />
                {file.type === 'file' ? <Bytes value={file.sizeBytes} /> : null}
              </div>
            )}
          />
        </>
      )}
      {replacement.dialog}
    </Panel>
  );
}

function DownloadLink({ href, label }: { readonly href: string; readonly label: string }) {
  return (
    <a
      href={href}
      download
      data-control=""
      className="inline-flex h-7 shrink-0 items-center gap-1.5 rounded-sm px-2.5 text-sm font-medium whitespace-nowrap text-muted hover:bg-raised hover:text-text comfortable:h-8"
    >
      <Download size={14} aria-hidden="true" />
      <span className="max-sm:sr-only">{label}</span>
    </a>
  );
}

interface DirectoryProps {
  readonly volume: VolumeView;
  readonly path: string;
  readonly onOpen: (path: string) => void;
}

/** Shows a directory as a button, a file as a download link and anything else as text. */
function FileName({ file, volume, path, onOpen }: DirectoryProps & { readonly file: VolumeFileView }) {
  const Icon = ICONS[file.type];
  const filePath = joinPath(path, file.name);
  const link = 'min-w-0 truncate link text-left font-medium';
  return (
    <span className="flex min-w-0 items-center gap-2">
      <Icon size={14} strokeWidth={1.75} aria-hidden="true" className="shrink-0 text-muted" />
      {file.type === 'folder' ? (
        <button type="button" className={link} onClick={() => onOpen(filePath)}>
          {file.name}
        </button>
      ) : file.type === 'file' ? (
        <a
          download
          className={link}
          href={operationUrl('downloadVolumeFile', {
            params: { volume: volume.name },
            query: { node: volume.nodeId, path: filePath },
          })}
        >
          {file.name}
        </a>
      ) : (
        <span className="truncate">
          {file.name}
          {file.linkTarget === undefined ? null : <span className="text-muted"> → {file.linkTarget}</span>}
        </span>
      )}
    </span>
  );
}

function useColumns({ volume, path, onOpen }: DirectoryProps): readonly Column<VolumeFileView>[] {
  const t = useTranslations('volumes');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
        cell: (file) => <FileName file={file} volume={volume} path={path} onOpen={onOpen} />,
        // Directories first.
        sort: ({ type, name }) => `${type === 'folder' ? '0' : '1'} ${name}`,
      },
      {
        key: 'size',
        header: t('size'),
        width: '110px',
        align: 'end',
        cell: ({ type, sizeBytes }) => (type === 'file' ? <Bytes value={sizeBytes} /> : null),
        sort: ({ type, sizeBytes }) => (type === 'file' ? sizeBytes : -1),
      },
      {
        key: 'mode',
        header: t('mode'),
        width: '110px',
        hideBelow: 'md',
        cell: ({ mode }) => <code className="text-muted">{formatMode(mode)}</code>,
      },
      {
        key: 'owner',
        header: t('owner'),
        width: '100px',
        hideBelow: 'md',
        cell: ({ uid, gid }) => (
          <code className="text-muted">
            {uid}:{gid}
          </code>
        ),
        sort: ({ uid }) => uid,
      },
      {
        key: 'modified',
        header: t('modified'),
        width: '130px',
        cell: ({ modifiedAtMs }) => <MutedTime atMs={modifiedAtMs} />,
        sort: ({ modifiedAtMs }) => modifiedAtMs,
      },
    ],
    [t, volume, path, onOpen],
  );
}
