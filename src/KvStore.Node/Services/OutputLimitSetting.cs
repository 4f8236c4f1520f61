using KvStore.Commands.Views.Settings;

namespace KvStore.Node.Services;

/// <summary>
/// Redis's <c>client-output-buffer-limit</c>. Replies to ordinary clients are bounded by the turn, and peers are not
/// clients. So CONFIG SET ignores the class of replicas, as a redis.conf does, and changes no other.
/// </summary>
internal static class OutputLimitSetting
{
    public static Setting Of(GatewaySettings gateway)
    {
        long[] ofSubscribers =
            [gateway.SubscriberBytes, gateway.SubscriberSoftBytes, (long)gateway.SubscriberSoftTime.TotalSeconds];
        return new(
            "client-output-buffer-limit",
            () => $"normal 0 0 0 slave 0 0 0 pubsub {string.Join(' ', ofSubscribers)}",
            text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Chunk(4)
                .Select(group => RefusalOf(group, ofSubscribers))
                .FirstOrDefault(static refusal => refusal is not null));
    }

    private static string? RefusalOf(string[] group, long[] ofSubscribers)
    {
        var limits = Array.ConvertAll(group[1..], static word => MemorySize.TryParse(word, out var size) ? size : -1);
        if (limits.Length != ofSubscribers.Length || limits.Contains(-1))
            return "it takes a class, two sizes and a number of seconds";
        return group[0].ToLowerInvariant() switch
        {
            "replica" or "slave" => null,
            "normal" when limits is [0, 0, _] => null,
            "normal" => "it is not supported for normal clients; see kv.limits.reply and buffers",
            "pubsub" when limits.SequenceEqual(ofSubscribers) => null,
            "pubsub" => $"{Setting.Immutable}; set kv.limits.subscriber in the configuration and restart the node",
            _ => "the class must be normal, replica or pubsub",
        };
    }
}
