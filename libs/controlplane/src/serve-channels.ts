import { ATTACHMENTS_PATH } from '@skep/wire';

import type { AttachmentService } from './attachments/attachment-service.ts';
import type { FollowerServer } from './broker/follower-server.ts';
import type { CertificateService } from './ca/certificate-service.ts';
import type { Dispatcher } from './dispatcher/dispatcher.ts';
import type { RaftHandle } from './driver/raft-handle.ts';
import type { ImageService } from './images/image-service.ts';
import type { LoginService } from './logins/login-service.ts';
import { CLOSE_POLICY } from './transport/channel.ts';
import type { UpgradeService } from './upgrades/upgrade-service.ts';

/** Leads each channel that is opened on the manager port to the part that serves it. */
export function serveChannels(
  channels: RaftHandle['channels'],
  parts: {
    readonly dispatcher: Dispatcher;
    readonly followers: FollowerServer;
    readonly certificates: CertificateService;
    readonly logins: LoginService;
    readonly attachments: AttachmentService;
    readonly images: ImageService;
    readonly upgrades: UpgradeService;
  },
): void {
  channels.on('/session', (channel) => {
    parts.dispatcher.accept(channel);
  });
  // A clone has the certificate of its original. It must not release the original's addresses or act in its name.
  const onOriginal: typeof channels.on = (path, accept) => {
    channels.on(path, (channel) => {
      if (parts.dispatcher.clones.isKnownClone(channel)) {
        channel.close(CLOSE_POLICY, 'this host is a clone of another node');
      } else {
        accept(channel);
      }
    });
  };
  onOriginal('/registry/login', (channel) => {
    parts.logins.accept(channel);
  });
  onOriginal(ATTACHMENTS_PATH, (channel) => {
    parts.attachments.accept(channel);
  });
  onOriginal('/images/place', (channel) => {
    parts.images.accept(channel);
  });
  onOriginal('/upgrade', (channel) => {
    parts.upgrades.server.accept(channel);
  });
  onOriginal('/channel', (channel) => {
    parts.followers.accept(channel);
  });
  channels.on('/ca/join', (channel) => {
    parts.certificates.acceptJoin(channel);
  });
  onOriginal('/ca/renew', (channel) => {
    parts.certificates.acceptRenewal(channel);
  });
}
