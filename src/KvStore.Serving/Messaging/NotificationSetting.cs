using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;

namespace KvStore.Serving.Messaging;

/// <summary>The setting <c>notify-keyspace-events</c>.</summary>
public static class NotificationSetting
{
    /// <summary>Creates it over what publishes the events.</summary>
    public static Setting Of(Func<KeyspaceEvents> read, Action<KeyspaceEvents> write) =>
        new("notify-keyspace-events", () => read().ToString(), letters =>
        {
            if (!KeyspaceEvents.TryParse(letters, out var events))
                return KeyspaceEvents.Refusal;
            write(events);
            return null;
        });
}
