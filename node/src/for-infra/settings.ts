/** The settings of a node, so that a deployment checks them as its nodes will. */

export { allowsCode, isFileSetting, mayBeSecret, settingKinds } from '../cli/temporary-cluster/setting-kinds.ts';
export { SettingsError } from '../settings/fields.ts';
export { readOtlpSettings } from '../settings/outputs.ts';
export { planSecretsSettings } from '../settings/plans.ts';
export { readSettings } from '../settings/read.ts';
