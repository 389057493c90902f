import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { NodeTls } from '../../cluster/identity-store.ts';

const KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

/** A cluster CA that issues node certificates as a manager does. Worker certificates are not valid for servers. */
export class ClusterCertificates {
  readonly #folder = mkdtempSync(join(tmpdir(), 'skep-cluster-'));

  constructor() {
    this.#openssl('req', '-x509', ...KEY, '-keyout', 'ca.key', '-out', 'ca.pem', '-subj', '/CN=swarm-ca');
    writeFileSync(join(this.#folder, 'worker.ext'), 'extendedKeyUsage=clientAuth\n');
  }

  worker(nodeId: string, clusterId = 'c1'): NodeTls {
    const subject = ['-subj', `/O=${clusterId}/OU=swarm-worker/CN=${nodeId}`];
    this.#openssl('req', ...KEY, '-keyout', 'node.key', '-out', 'node.csr', ...subject);
    const signed = ['-CA', 'ca.pem', '-CAkey', 'ca.key', '-CAcreateserial', '-extfile', 'worker.ext'];
    this.#openssl('x509', '-req', '-in', 'node.csr', ...signed, '-out', 'node.pem');
    return {
      certificatePem: this.#read('node.pem'),
      keyPem: this.#read('node.key'),
      caPem: this.#read('ca.pem'),
    };
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true });
  }

  #read(name: string): string {
    return readFileSync(join(this.#folder, name), 'utf8');
  }

  #openssl(...args: readonly string[]): void {
    execFileSync('openssl', args, { cwd: this.#folder, stdio: 'ignore' });
  }
}
