import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

/** The PEM files of a test CA and one server certificate. */
export interface TestCertificates {
  readonly authorityFile: string;
  readonly certificateFile: string;
  readonly keyFile: string;
}

/** Generates a CA and a server certificate for `addresses` with openssl. The file names start with `name`. */
export function makeCertificates(
  directory: string,
  name: string,
  addresses: readonly string[] = ['127.0.0.1', '0.0.0.0'],
): TestCertificates {
  const path = (what: string): string => join(directory, `${name}-${what}`);
  const openssl = (...args: readonly string[]): void => {
    execFileSync('openssl', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  };
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  openssl(
    ...['req', '-x509', ...key, '-days', '2', '-subj', `/CN=${name} authority`],
    ...['-keyout', path('authority.key'), '-out', path('authority.crt')],
  );
  openssl(
    ...['req', '-x509', ...key, '-days', '2', '-subj', `/CN=${name}`],
    ...[
      '-addext',
      `subjectAltName=${addresses.map((ip) => `IP:${ip}`).join()}`,
      '-addext',
      'basicConstraints=critical,CA:FALSE',
    ],
    ...['-CA', path('authority.crt'), '-CAkey', path('authority.key')],
    ...['-keyout', path('server.key'), '-out', path('server.crt')],
  );
  return {
    authorityFile: path('authority.crt'),
    certificateFile: path('server.crt'),
    keyFile: path('server.key'),
  };
}
