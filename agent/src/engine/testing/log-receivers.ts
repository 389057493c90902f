import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import { freePort, makeCertificates, type TestCertificates } from '@skep/oci/testing';

const PYTHON_RECEIVER = fileURLToPath(new URL('log-receiver.py', import.meta.url));

export type ReceivedLog = Readonly<Record<string, unknown>>;

export interface LogReceiver {
  readonly messages: () => readonly ReceivedLog[];
  readonly stop: () => Promise<void>;
}

function stopper(child: ChildProcess): () => Promise<void> {
  const closed = once(child, 'close');
  return async () => {
    child.kill('SIGKILL');
    await closed;
  };
}

function parseLines(text: string): ReceivedLog[] {
  return text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as ReceivedLog);
}

/** Starts a receiver on loopback that decodes with Python's msgpack, zlib and json. */
export async function startReceiver(
  kind: 'fluentd' | 'gelf-tcp' | 'gelf-udp',
  port: number,
): Promise<LogReceiver> {
  const child = spawn('/usr/bin/python3', [PYTHON_RECEIVER, kind, String(port)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const messages: ReceivedLog[] = [];
  // A receiver that is killed during a write leaves an unfinished line, which is not a message.
  let unfinished = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    const text = unfinished + chunk;
    messages.push(...parseLines(text));
    unfinished = text.slice(text.lastIndexOf('\n') + 1);
  });
  await until('the receiver listens', () => messages.length > 0);
  messages.shift();
  return { messages: () => messages, stop: stopper(child) };
}

export interface Rsyslog extends LogReceiver {
  readonly addresses: Readonly<Record<'udp' | 'tcp' | 'tls' | 'unix', string>>;
  readonly certificates: TestCertificates;
}

/** Starts rsyslog on loopback and a socket in `directory`. TLS requires a client certificate. */
export async function startRsyslog(directory: string): Promise<Rsyslog> {
  mkdirSync(directory);
  const certificates = makeCertificates(directory, 'syslog');
  const [plain, tls] = [String(await freePort('127.0.0.1')), String(await freePort('127.0.0.1'))];
  const fields = ['pri-text', 'protocol-version', 'programname', 'hostname', 'msg'].map(
    (name) => `property(outname="${name}" name="${name}" format="jsonf")`,
  );
  const output = `${directory}/messages`;
  writeFileSync(output, '');
  writeFileSync(
    `${directory}/rsyslog.conf`,
    `global(workDirectory="${directory}" maxMessageSize="32k" defaultNetstreamDriverCAFile="${certificates.authorityFile}"
       defaultNetstreamDriverCertFile="${certificates.certificateFile}" defaultNetstreamDriverKeyFile="${certificates.keyFile}")
     module(load="imudp") module(load="imtcp") module(load="imuxsock" SysSock.Use="off")
     input(type="imudp" address="127.0.0.1" port="${plain}")
     input(type="imtcp" address="127.0.0.1" port="${plain}")
     input(type="imtcp" address="127.0.0.1" port="${tls}"
       streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="x509/certvalid")
     input(type="imuxsock" socket="${directory}/log")
     template(name="json" type="list" option.jsonf="on") { ${fields.join(' ')} }
     action(type="omfile" file="${output}" template="json")`,
  );
  const child = spawn('rsyslogd', ['-n', '-f', `${directory}/rsyslog.conf`, '-i', `${directory}/pid`], {
    stdio: 'ignore',
  });
  await until('rsyslog listens', () => existsSync(`${directory}/log`));
  return {
    certificates,
    addresses: {
      udp: `udp://127.0.0.1:${plain}`,
      tcp: `tcp://127.0.0.1:${plain}`,
      tls: `tcp+tls://127.0.0.1:${tls}`,
      unix: `unix://${directory}/log`,
    },
    messages: () => parseLines(readFileSync(output, 'utf8')),
    stop: stopper(child),
  };
}

/** The socket of {@link startJournald}. */
export function journalSocketIn(directory: string): string {
  return `${directory}/systemd/journal/socket`;
}

/** Starts systemd-journald in private namespaces, with `directory` as its /run. */
export async function startJournald(directory: string): Promise<LogReceiver> {
  mkdirSync(`${directory}/systemd/journald.conf.d`, { recursive: true });
  mkdirSync(`${directory}/systemd/journal`);
  writeFileSync(
    `${directory}/systemd/journald.conf.d/test.conf`,
    '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\nForwardToSyslog=no\nForwardToWall=no\n',
  );
  const script = `mount --bind "$0" /run
    mount -t tmpfs tmpfs /var/log
    if [ -e /dev/kmsg ]; then mount --bind /dev/null /dev/kmsg; fi
    exec /lib/systemd/systemd-journald`;
  const isolated = ['--mount', '--net', '--propagation', 'private'];
  const child = spawn('unshare', [...isolated, 'sh', '-ec', script, directory], { stdio: 'ignore' });
  await until('journald listens', () => existsSync(journalSocketIn(directory)));
  const query = ['--directory', `${directory}/log/journal`, '--all', '--output=json', '_TRANSPORT=journal'];
  return {
    messages: () =>
      existsSync(`${directory}/log/journal`)
        ? parseLines(
            execFileSync('journalctl', query, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }),
          )
        : [],
    stop: stopper(child),
  };
}
