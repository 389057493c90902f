import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { sendRequest } from '@skep/io/http';
import { formatHostPort } from '@skep/kernel';
import { reservePort, until } from '@skep/kernel/testing';
import type { CertificateSettings, Rfc2136Server } from '@skep/model';

export interface TestAcmeOptions {
  /** The address on which both servers listen. Default: 127.0.0.1. */
  readonly address?: string;
  /** The port on which the CA validates HTTP-01 challenges. Default: 80. */
  readonly httpPort?: number;
  /** The lifetime of certificates. Default: five years. */
  readonly validSeconds?: number;
  /** Makes the CA require an external account binding. */
  readonly externalAccount?: CertificateSettings['externalAccount'];
}

/** An ACME CA (Pebble) that validates through an authoritative DNS server (Knot). Neither contacts another server. */
export class TestAcme {
  /** Its names look public, so they get ACME certificates. They are reserved, so no other CA is ever asked for them. */
  readonly zone = 'example.com';
  readonly #dir = mkdtempSync(join(tmpdir(), 'skep-acme-'));
  readonly #children: ChildProcess[] = [];
  readonly #options: TestAcmeOptions;
  readonly #address: string;
  readonly #ports: Readonly<Record<'dns' | 'acme' | 'management', number>>;
  readonly #secret = randomBytes(32).toString('base64');
  #caPem = '';
  /** The output of both servers. */
  log = '';

  private constructor(options: TestAcmeOptions, ports: Record<'dns' | 'acme' | 'management', number>) {
    this.#options = options;
    this.#address = options.address ?? '127.0.0.1';
    this.#ports = ports;
  }

  static async start(options: TestAcmeOptions = {}): Promise<TestAcme> {
    const ports = { dns: await reservePort(), acme: await reservePort(), management: await reservePort() };
    const acme = new TestAcme(options, ports);
    try {
      await Promise.all([acme.#startKnot(), acme.#startPebble()]);
    } catch (error) {
      await acme.stop();
      throw new Error(`the test CA did not start:\n${acme.log}`, { cause: error });
    }
    return acme;
  }

  /** The body for `updateCertificateSettings` that makes a cluster use this CA and this DNS server. */
  get settings(): Pick<CertificateSettings, 'directoryUrl' | 'resolvers' | 'checkPort'> & { caPem: string } {
    return {
      directoryUrl: `https://${this.#at('acme')}/dir`,
      caPem: this.#caPem,
      resolvers: [this.#at('dns')],
      checkPort: this.#options.httpPort ?? 80,
    };
  }

  get dnsProvider(): Rfc2136Server {
    const key = { keyName: 'acme', algorithm: 'hmac-sha256', secret: this.#secret } as const;
    return { type: 'rfc2136', server: this.#at('dns'), ...key };
  }

  /** The number of orders that the CA has created. */
  get orderCount(): number {
    return this.log.match(/Added order /g)?.length ?? 0;
  }

  /** Returns the root that verifies the issued certificates. */
  async rootPem(): Promise<string> {
    return text(await sendRequest(new URL(`https://${this.#at('management')}/roots/0`), { ca: this.#caPem }));
  }

  /** Replaces the A and AAAA records of a host. */
  setAddresses(host: string, addresses: readonly string[]): void {
    this.update([
      `delete ${host}.`,
      ...addresses.map((address) => `add ${host}. 1 ${isIPv6(address) ? 'AAAA' : 'A'} ${address}`),
    ]);
  }

  /** Sends `update` commands of nsupdate. */
  update(commands: readonly string[]): void {
    const lines = [
      `server ${this.#address} ${String(this.#ports.dns)}`,
      `key hmac-sha256:acme ${this.#secret}`,
      `zone ${this.zone}.`,
      ...commands.map((command) => `update ${command}`),
    ];
    execFileSync('knsupdate', ['-v'], { input: `${lines.join('\n')}\nsend\n` });
  }

  async txtRecords(name: string): Promise<string[]> {
    return (
      await this.#resolver()
        .resolveTxt(name)
        .catch(() => [])
    ).flat();
  }

  async stop(): Promise<void> {
    const running = this.#children.filter((child) => child.kill('SIGKILL'));
    await Promise.all(running.map((child) => once(child, 'close')));
    rmSync(this.#dir, { recursive: true, force: true });
  }

  #at(server: 'dns' | 'acme' | 'management'): string {
    return formatHostPort(this.#address, this.#ports[server]);
  }

  #resolver(): Resolver {
    const resolver = new Resolver({ timeout: 500, tries: 2 });
    resolver.setServers([this.#at('dns')]);
    return resolver;
  }

  async #startKnot(): Promise<void> {
    const dir = this.#dir;
    const records = ['@ 1 SOA ns hostmaster 1 3600 600 86400 1', '@ 1 NS ns', 'ns 1 A 127.0.0.1', ''];
    writeFileSync(join(dir, `${this.zone}.zone`), records.join('\n'));
    writeFileSync(
      join(dir, 'knot.conf'),
      `server:
  rundir: ${dir}
  listen: ${this.#address}@${String(this.#ports.dns)}
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: ${dir}
key:
  - id: acme
    algorithm: hmac-sha256
    secret: ${this.#secret}
acl:
  - id: update
    key: acme
    action: update
zone:
  - domain: ${this.zone}
    storage: ${dir}
    acl: update
`,
    );
    this.#spawn('knotd', ['-c', 'knot.conf']);
    await until('the DNS server responds', () => succeeds(this.#resolver().resolveSoa(this.zone)));
  }

  async #startPebble(): Promise<void> {
    const { httpPort = 80, validSeconds, externalAccount } = this.#options;
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -keyout key.pem';
    this.#caPem = execFileSync(
      'openssl',
      [...request.split(' '), '-addext', `subjectAltName=IP:${this.#address}`],
      {
        cwd: this.#dir,
        encoding: 'utf8',
        stdio: 'pipe',
      },
    );
    writeFileSync(join(this.#dir, 'cert.pem'), this.#caPem);
    const pebble = {
      listenAddress: this.#at('acme'),
      managementListenAddress: this.#at('management'),
      certificate: 'cert.pem',
      privateKey: 'key.pem',
      httpPort,
      certificateValidityPeriod: validSeconds,
      externalAccountBindingRequired: externalAccount !== undefined,
      externalAccountMACKeys: externalAccount && { [externalAccount.keyId]: externalAccount.hmacKey },
    };
    writeFileSync(join(this.#dir, 'pebble.json'), JSON.stringify({ pebble }));
    // Without these variables, Pebble delays validations, rejects nonces and reuses authorizations at random.
    const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0', PEBBLE_AUTHZREUSE: '0' };
    this.#spawn('pebble', ['-config', 'pebble.json', '-dnsserver', this.#at('dns')], env);
    await until(
      'the CA responds',
      () => this.log.includes('ACME directory available') && succeeds(this.rootPem()),
      60_000,
    );
  }

  #spawn(program: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): void {
    const child = spawn(program, args, { cwd: this.#dir, env: { PATH: process.env['PATH'], ...env } });
    const append = (output: unknown): void => {
      this.log += String(output);
    };
    child.on('error', append);
    child.stdout.on('data', append);
    child.stderr.on('data', append);
    this.#children.push(child);
  }
}

function succeeds(promise: Promise<unknown>): Promise<boolean> {
  return promise.then(
    () => true,
    () => false,
  );
}
