import type { Queue } from './queue'

/** Returns the label suffix " · file" if a configuration file manages the setting, or else an empty string. */
export const managedSuffix = ({ declared }: Queue, setting: string) =>
  declared?.settings.includes(setting) ? ' · file' : ''

/** Shows which configuration file declares the queue, and which settings have drifted from that file. */
export const Declared = ({ queue: { declared } }: { queue: Queue }) =>
  declared ? (
    <div class="declared">
      <p class="soft above-1">
        Declared in {declared.owner}. Applying that file resets the settings marked “file”
        {declared.settings.includes('Policy') && ', and the policy'}
        {declared.settings.includes('consumer') && ', and the push subscription'}.
      </p>
      {declared.differences.map(({ setting, server, file }) => (
        <p class="above-1">
          {setting} is {server || 'not set'}, but the file specifies {file || 'none'}.
        </p>
      ))}
    </div>
  ) : null
