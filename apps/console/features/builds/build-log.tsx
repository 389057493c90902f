'use client';

import { Download } from 'lucide-react';
import { memo, useEffect, useEffectEvent, useLayoutEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { openStream } from '../../api/call.ts';
import { ApiError } from '../../api/http.ts';
import { Ansi } from '../../components/logs/ansi.tsx';
import { download } from '../../ui/browser/download.ts';
import { Button } from '../../ui/controls/button.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { NO_OUTPUT, appendChunk, withoutOverwritten, type BuildOutput } from './build-output.ts';

const RENDER_INTERVAL_MS = 200;
const RETRY_MS = 3_000;
/** Within this distance of its end, the log follows new output. */
const FOLLOW_PX = 24;

/** Reads a log until its build has finished. Throws ApiError. */
async function readLog(
  build: string,
  signal: AbortSignal,
  show: (output: BuildOutput) => void,
): Promise<void> {
  const stream = await openStream('readBuildLog', { params: { build }, query: { follow: true }, signal });
  let output = NO_OUTPUT;
  const timer = setInterval(() => show(output), RENDER_INTERVAL_MS);
  const write = (chunk: string) => {
    output = appendChunk(output, chunk);
  };
  // A broken connection is reported below, like one that ends too early.
  await stream.pipeTo(new WritableStream({ write })).catch(() => undefined);
  clearInterval(timer);
  signal.throwIfAborted();
  show(output);
  if (!output.isFinished) {
    throw new ApiError({ title: 'Connection lost', status: 0, code: 'unreachable' });
  }
}

/** Streams a build's log. After an error it reads the log again from the start. */
function useBuildLog(id: string, onFinished: () => void) {
  const [output, setOutput] = useState<BuildOutput>();
  const [error, setError] = useState<unknown>();
  const finished = useEffectEvent(onFinished);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = () => {
      readLog(id, signal, (next) => {
        setOutput(next);
        setError(undefined);
      }).then(
        () => finished(),
        (caught: unknown) => {
          if (!signal.aborted) {
            setError(caught);
            timer = setTimeout(read, RETRY_MS);
          }
        },
      );
    };
    read();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [id]);
  return { output, error };
}

/** Memoized, because a log can have 1 MiB and the list around it renders at each poll. */
const LogText = memo(({ text }: { readonly text: string }) => <Ansi text={withoutOverwritten(text)} />);

interface BuildLogProps {
  readonly id: string;
  readonly onFinished?: () => void;
}

/** Shows the live or stored log of a build. It scrolls with new output unless the user has scrolled up. */
export function BuildLog({ id, onFinished }: BuildLogProps) {
  const t = useTranslations('builds');
  const { output, error } = useBuildLog(id, () => onFinished?.());
  const box = useRef<HTMLPreElement>(null);
  const isFollowing = useRef(true);
  const text = output?.text ?? '';
  useLayoutEffect(() => {
    if (isFollowing.current && text !== '') {
      box.current?.scrollTo({ top: box.current.scrollHeight });
    }
  }, [text]);
  return (
    <div className="space-y-2">
      <InlineProblem
        error={error}
        messages={{ unreachable: t('logLost'), unavailable: t('logLost'), not_found: t('logGone') }}
      />
      {text === '' && error !== undefined ? null : (
        <pre
          ref={box}
          // The log scrolls, so it must be focusable.
          tabIndex={0}
          role="group"
          aria-label={t('log')}
          onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
            isFollowing.current = scrollHeight - scrollTop - clientHeight < FOLLOW_PX;
          }}
          className="max-h-80 overflow-y-auto rounded-sm border border-line bg-bg px-3 py-2 font-mono text-code wrap-anywhere whitespace-pre-wrap"
        >
          {text === '' ? (
            <span className="text-muted">{t(output?.isFinished === true ? 'noOutput' : 'waiting')}</span>
          ) : (
            <LogText text={text} />
          )}
        </pre>
      )}
      {text === '' ? null : (
        <Button icon={<Download size={14} />} onClick={() => download(`build-${id}.log`, text, 'text/plain')}>
          {t('download')}
        </Button>
      )}
    </div>
  );
}
