import { WORDING, createExec, exec, shell, start, streamText } from './container-steps.ts';
import type { Scenario } from './scenario.ts';

const BOTH = shell('echo out; echo err >&2');
const OUTPUTS: Readonly<Record<string, object>> = {
  'both streams': BOTH,
  'stdout only': { ...BOTH, AttachStderr: false },
  'stderr only': { ...BOTH, AttachStdout: false },
  environment: { Env: ['A=exec', 'B'], WorkingDir: '/tmp', ...shell('echo $A ${B-unset} $PWD') },
  user: { User: 'www-data', ...shell('id; echo $HOME') },
  // crun's parent process sets the size while the command is already starting.
  'console size': {
    Tty: true,
    ConsoleSize: [12, 34],
    ...shell('until stty size 2>/dev/null | grep .; do usleep 10000; done'),
  },
};
const FIELDS = ['Running', 'ExitCode', 'ProcessConfig', 'OpenStdin', 'OpenStdout', 'DetachKeys'];

export const EXEC_SCENARIOS: readonly Scenario[] = [
  {
    name: 'exec',
    differences: [
      { labels: ['start again'], skep: [409, 'exec command <id> has already run'], reason: WORDING },
      { labels: ['start running'], skep: [409, 'exec command <id> is already running'], reason: WORDING },
    ],
    run: async (session) => {
      await start(session, 'live', { Env: ['A=a', 'B=b', 'HOME=/own'], HostConfig: { GroupAdd: ['77'] } });
      for (const [label, body] of Object.entries(OUTPUTS)) {
        session.note(label, await exec(session, 'live', body));
      }
      const id = await createExec(session, 'live', { ...shell('exit 3'), DetachKeys: 'ctrl-a,b' });
      await session.observe('inspect created', `GET /exec/${id}/json`, { select: FIELDS });
      await session.observe('start', `POST /exec/${id}/start`, { body: {} });
      await session.observe('inspect exited', `GET /exec/${id}/json`, { select: FIELDS });
      await session.observe('start again', `POST /exec/${id}/start`, { body: { Detach: true } });
      const terminal = await createExec(session, 'live', { Cmd: ['sleep', '1000'], Tty: true });
      await session.observe('start detached', `POST /exec/${terminal}/start`, { body: { Detach: true } });
      await session.observe('start running', `POST /exec/${terminal}/start`, { body: { Detach: true } });
      await session.observe('resize', `POST /exec/${terminal}/resize?h=1&w=2`);
    },
  },
  {
    name: 'exec errors',
    run: async (session) => {
      for (const line of [
        'GET /exec/missing/json',
        'POST /exec/missing/start',
        'POST /exec/missing/resize?h=1&w=1',
      ]) {
        await session.observe(line, line, line.endsWith('start') ? { body: {} } : {});
      }
      await start(session, 'live');
      await session.observe('no command', 'POST /containers/live/exec', { body: {} });
      const failing = {
        command: { Cmd: ['missing'] },
        user: { User: 'missing' },
        directory: { WorkingDir: '/missing' },
      };
      for (const [label, body] of Object.entries(failing)) {
        const id = await createExec(session, 'live', { Cmd: ['true'], ...body });
        await session.observe(`missing ${label}`, `POST /exec/${id}/start`, {
          body: {},
          select: (response) => streamText(response).includes('missing'),
        });
        await session.observe(`missing ${label}: exit code`, `GET /exec/${id}/json`, {
          select: ['ExitCode'],
        });
      }
      const id = await createExec(session, 'live', { Cmd: ['true'] });
      await session.must('POST /containers/live/pause');
      await session.observe('start while paused', `POST /exec/${id}/start`, { body: { Detach: true } });
    },
  },
];
