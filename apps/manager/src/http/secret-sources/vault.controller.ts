import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, VaultView } from '@skep/contract';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { decryptCredentials, encryptCredentials } from '@skep/controlplane/notifications';
import { VaultReader, VaultSession, VaultSyncController, sendJson } from '@skep/controlplane/vault';
import { SwarmError, defined, isSwarmError, present, type RandomBytes } from '@skep/kernel';
import { DEFAULT_PROJECT } from '@skep/model';
import type { VaultConnection, VaultSettings } from '@skep/model/vault';
import { requireProject } from '@skep/orchestrator/core/commands/find-project';
import { setVault, vaultSecrets } from '@skep/orchestrator/features/rotation/secret-sources';

import { Writer } from '../../audit/writer.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

const projectOf = ({ principal }: Caller): string => principal.project ?? DEFAULT_PROJECT;
const targetOf = (project: string) => ({ kind: 'project', id: project, name: project });
const settingsOf = ({ encryptedCredential: _credential, ...settings }: VaultConnection): VaultSettings =>
  settings;

/** Serves the Vault settings of projects, and runs the sync of their secrets. */
@Controller()
export class VaultController {
  readonly #loop: ControllerLoop<VaultSyncController>;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
    @Inject(Duties) private readonly duties: Duties,
    @Inject(VaultReader) vault: VaultReader,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    const ports = { ...duties.ports, vault };
    this.#loop = duties.add(new ControllerLoop(ports, (term) => new VaultSyncController(ports, term)));
    findings.addSource(() => ({ vaultCheckOf: (secret) => this.#loop.current?.checkOf(secret) }));
  }

  @Handles('getVault')
  get(@From() caller: Caller): VaultView {
    const project = projectOf(caller);
    return this.controlPlane.view((tx) => {
      const { vault } = requireProject(tx, project);
      const secrets = vaultSecrets(tx)
        .filter((each) => each.project === project)
        .map(({ secret, path, key }) => {
          const check = this.#loop.current?.checkOf(secret);
          return defined<VaultView['secrets'][number]>({
            name: secret.spec.name,
            reference: `${path}#${key}`,
            changedAtMs: secret.createdAtMs,
            checkedAtMs: check?.checkedAtMs,
            error: check?.error?.message,
            pendingServices: (secret.pendingServiceIds ?? []).flatMap(
              (id) => tx.get('service', id)?.spec.name ?? [],
            ),
          });
        });
      secrets.sort((a, b) => (a.name < b.name ? -1 : 1));
      return { project, settings: vault === undefined ? null : settingsOf(vault), secrets };
    });
  }

  @Handles('setVault')
  async set(
    @Input() { body: { credential, ...settings } }: RequestOf<'setVault'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'setVault'>> {
    const project = projectOf(caller);
    const cluster = this.controlPlane.view((tx) => present(tx.cluster(), 'the cluster'));
    const stored = this.controlPlane.view((tx) => requireProject(tx, project).vault);
    const isSameLogin =
      stored?.address === settings.address &&
      (stored.appRole === undefined) === (settings.appRole === undefined);
    const token =
      credential ?? (isSameLogin ? decryptCredentials(cluster, stored.encryptedCredential).token : undefined);
    if (token === undefined) {
      const message =
        'a new address or authentication method needs a credential; send a token or a secret ID';
      throw new SwarmError('invalid_argument', message, {
        fields: [{ path: 'credential', code: 'required', message }],
      });
    }
    const session = new VaultSession(settings, token, { send: sendJson, clock: this.duties.ports.clock });
    await session.authenticate().catch((cause: unknown) => {
      // A client would retry `unavailable` as a fault of the cluster.
      throw isSwarmError(cause, 'unavailable')
        ? new SwarmError('failed_precondition', cause.message, { cause })
        : cause;
    });
    const vault = {
      ...settings,
      encryptedCredential: encryptCredentials(cluster, { token }, this.randomBytes),
    };
    const change = { action: 'vault.set', target: targetOf(project) };
    const { rev } = await this.writer.write(caller, change, (tx) => setVault(tx, project, vault));
    return { rev, item: this.get(caller) };
  }

  @Handles('removeVault')
  async remove(@From() caller: Caller): Promise<ResponseOf<'removeVault'>> {
    const project = projectOf(caller);
    const { rev } = await this.writer.write(
      caller,
      { action: 'vault.remove', target: targetOf(project) },
      (tx) => {
        if (requireProject(tx, project).vault === undefined) {
          throw new SwarmError('not_found', `project ${project} has no Vault server`);
        }
        setVault(tx, project, undefined);
      },
    );
    return { rev };
  }

  @Handles('syncVault')
  async sync(@From() caller: Caller): Promise<ResponseOf<'syncVault'>> {
    const controller = this.#loop.current;
    if (controller === undefined) {
      throw new SwarmError('not_leader', 'this manager is not the leader');
    }
    await controller.sync(projectOf(caller));
    return { rev: this.controlPlane.appliedRev(), item: this.get(caller) };
  }
}
