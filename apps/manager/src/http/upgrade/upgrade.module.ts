import { Module } from '@nestjs/common';

import { upgradeTakeoverProvider } from './upgrade-takeover.ts';
import { UpgradeController } from './upgrade.controller.ts';

@Module({ controllers: [UpgradeController], providers: [upgradeTakeoverProvider] })
export class UpgradeModule {}
