import { call } from '../../../api/call.ts';
import type { ValueChange } from '../../undo/inverse.ts';
import { offerUndo } from '../../undo/offer.ts';

/** A replica change, with the service version that it is based on. */
export interface ScaleChange extends ValueChange<number> {
  readonly name: string;
  readonly version: number;
}

export function sendScale({ id, after, version }: ScaleChange): Promise<{ readonly rev: number }> {
  return call('scaleService', { params: { service: id }, query: { version }, body: { replicas: after } });
}

/** Offers to undo a change once it is applied. */
export function offerScaleUndo({ id, name, before, after }: ScaleChange): void {
  offerUndo({ name, change: { kind: 'scale', id, before, after } });
}
