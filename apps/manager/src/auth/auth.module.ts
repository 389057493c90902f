import { Module } from '@nestjs/common';

import { Authenticator } from './authenticator.ts';
import { CredentialChecker } from './credential-checker.ts';
import { PasswordLinks } from './password-links.ts';
import { PasswordHasher } from './password.ts';
import { EnrollmentService } from './second-factor/enrollment.service.ts';
import { FactorVerifier } from './second-factor/factor-verifier.ts';
import { SessionExtender } from './session-extender.ts';
import { SessionService } from './session.service.ts';
import { SetupService } from './setup.service.ts';
import { SignInThrottle } from './sign-in-throttle.ts';

@Module({
  providers: [
    Authenticator,
    CredentialChecker,
    EnrollmentService,
    FactorVerifier,
    PasswordHasher,
    PasswordLinks,
    SessionExtender,
    SessionService,
    SetupService,
    SignInThrottle,
  ],
  exports: [
    Authenticator,
    CredentialChecker,
    EnrollmentService,
    FactorVerifier,
    PasswordHasher,
    PasswordLinks,
    SessionExtender,
    SessionService,
    SetupService,
  ],
})
export class AuthModule {}
