import { Controller, Inject } from '@nestjs/common';
import type { ResponseOf, SopsKeysView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { sopsSeedsOf, toSopsIdentity } from '@skep/controlplane/stacks';
import type { RandomBytes } from '@skep/kernel';
import { DEFAULT_PROJECT } from '@skep/model';
import { retireSopsKeys, rotateSopsKey } from '@skep/orchestrator/features/rotation/secret-sources';
import type { WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** Serves the public SOPS keys of a project. No endpoint returns a private key. */
@Controller()
export class SopsKeysController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('listSopsKeys')
  async list(@From() { principal: { project = DEFAULT_PROJECT } }: Caller): Promise<SopsKeysView> {
    const identities = await Promise.all(
      this.controlPlane.view((tx) => sopsSeedsOf(tx, project)).map(toSopsIdentity),
    );
    return { project, items: identities.map(({ recipient, createdAtMs }) => ({ recipient, createdAtMs })) };
  }

  @Handles('rotateSopsKey')
  rotate(@From() caller: Caller): Promise<ResponseOf<'rotateSopsKey'>> {
    const salt = Buffer.from(this.randomBytes(32)).toString('base64');
    return this.#change(caller, 'sopsKey.rotate', (tx, project) => rotateSopsKey(tx, project, salt));
  }

  @Handles('retireSopsKeys')
  retire(@From() caller: Caller): Promise<ResponseOf<'retireSopsKeys'>> {
    return this.#change(caller, 'sopsKeys.retire', retireSopsKeys);
  }

  async #change(
    caller: Caller,
    action: string,
    change: (tx: WriteTx, project: string) => void,
  ): Promise<ResponseOf<'rotateSopsKey'>> {
    const { project = DEFAULT_PROJECT } = caller.principal;
    const target = { kind: 'project', id: project, name: project };
    const { rev } = await this.writer.write(caller, { action, target }, (tx) => change(tx, project));
    return { rev, ...(await this.list(caller)) };
  }
}
