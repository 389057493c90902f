import { Module } from '@nestjs/common';

import { UpgradeController } from './upgrade.controller.ts';

@Module({ controllers: [UpgradeController] })
export class UpgradeModule {}
