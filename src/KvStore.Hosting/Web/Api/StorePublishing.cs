using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Hosting.Web.Access;

namespace KvStore.Hosting.Web.Api;

/// <summary>Publishes keys with the rights of a request's user.</summary>
internal static class StorePublishing
{
    public static async Task<KeyPublisher> OpenPublisherAsync(
        this StoreConnection store, TimeProvider time, Action<string> warn)
    {
        var publisher = await KeyPublisher.OpenAsync(
            commands => store.SendAsync([.. commands.Select(static KvValue[] (words) => [.. words])]), time, warn);
        // They are copied once more into commands, and the node needs its heap for clients.
        publisher.MaxHeldBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;
        return publisher;
    }
}
