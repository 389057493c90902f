import { createHmac } from 'node:crypto';

import { Controller, HttpCode, Inject, Post, Req } from '@nestjs/common';
import type { Request } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { decodeCbor, type RandomBytes } from '@skep/kernel';
import { ManagerReport, type Subject } from '@skep/model';
import type { Reader } from '@skep/reasons';

import { Localized } from '../../core/localized.decorator.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { toFindingView, hidesProblems, inTimeZone } from '../../health/finding-views.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { MANAGER_REPORT_PATH, ManagerReports } from '../../health/manager-reports.ts';
import { visibleReport } from '../../health/visible-findings.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { isAny, toPage } from '../../request/list.ts';
import { contextOf, type Caller } from '../../request/request-context.ts';
import { unknownRoute } from '../../request/unknown-route.ts';

@Controller()
export class FindingsController {
  /** The digest covers the findings before they are masked. Without a key, it would confirm a guess at a masked value. */
  readonly #digestKey: Uint8Array;

  constructor(
    @Inject(FindingsService) private readonly findings: FindingsService,
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(ManagerReports) private readonly managers: ManagerReports,
    @Inject(RANDOM_BYTES) randomBytes: RandomBytes,
  ) {
    this.#digestKey = randomBytes(32);
  }

  @Handles('listFindings')
  async list(
    @Input() { query }: RequestOf<'listFindings'>,
    @Localized() reader: Reader,
    @From() { principal }: Caller,
  ): Promise<ResponseOf<'listFindings'>> {
    const report = await this.findings.report();
    const { findings, checks, isFrozen, rev } = this.controlPlane.view((tx) =>
      visibleReport(tx, report, principal),
    );
    const isSelected = ({ kind, id, name, stack }: Subject): boolean =>
      isAny(query.kind, (each) => each === kind) &&
      isAny(query.subject, (each) => each === id || each === name) &&
      isAny(query.stack, (each) => each === stack);
    const selected = findings.filter(
      ({ subject, affects = [] }) => isSelected(subject) || affects.some(isSelected),
    );
    const page = toPage([...selected.entries()], query, ([index]) => ({
      id: '',
      name: String(index).padStart(8, '0'),
    }));
    const zoned = query.timeZone === undefined ? reader : inTimeZone(reader, query.timeZone);
    const items = page.items.map(([, finding]) => toFindingView(finding, zoned));
    const isPartial = items.length < selected.length || findings.some(hidesProblems);
    const content = { ...page, items, checks: [...checks], isFrozen, isPartial };
    const digest = createHmac('sha256', this.#digestKey).update(JSON.stringify(content)).digest('hex');
    return { ...content, ...(digest === query.unless ? { items: [], checks: [] } : {}), digest, rev };
  }

  @Post(MANAGER_REPORT_PATH.slice(1))
  @HttpCode(204)
  receiveReport(@Req() request: Request): void {
    const body: unknown = request.body;
    if (!contextOf(request).isForwarded || !(body instanceof Uint8Array)) {
      throw unknownRoute();
    }
    this.managers.receive(ManagerReport.parse(decodeCbor(body)));
  }
}
