import { UpgradeMethod } from '#proto';

export interface Installation {
  /** The running program's path, with symbolic links resolved. */
  readonly program: string;
  /** Started by systemd. */
  readonly isService: boolean;
  readonly isLab: boolean;
  readonly allowsUpgrades: boolean;
}

/** How tesserad can be upgraded, depending on how it was installed. */
export function upgradeMethod(installation: Installation): UpgradeMethod {
  const { program, isService, isLab, allowsUpgrades } = installation;
  if (isLab) return UpgradeMethod.LAB;
  if (program.includes('/node_modules/tessera/')) return UpgradeMethod.NPM;
  if (!program.startsWith('/usr/lib/tessera/')) return UpgradeMethod.SOURCE;
  if (!isService) return UpgradeMethod.NO_SERVICE;
  return allowsUpgrades ? UpgradeMethod.PACKAGE : UpgradeMethod.NOT_ALLOWED;
}
