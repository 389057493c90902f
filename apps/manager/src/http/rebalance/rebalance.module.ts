import { Module } from '@nestjs/common';

import { RebalanceApiController } from './rebalance.controller.ts';

/** Runs the rebalance controller and serves its endpoints. */
@Module({ controllers: [RebalanceApiController] })
export class RebalanceModule {}
