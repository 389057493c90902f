import { Module } from '@nestjs/common';

import { RegistriesController } from './registries.controller.ts';

@Module({ controllers: [RegistriesController] })
export class RegistriesModule {}
