using KvStore.Commands.Execution;
using KvStore.Commands.Hosting;
using KvStore.Commands.Sessions;

namespace KvStore.Node.Clients;

/// <summary>The batch of a connection whose gateway is in another group. It never leaves the store's turn.</summary>
internal sealed class GuestBatch(Guest guest) : ClientBatch(guest.Commands)
{
    /// <inheritdoc/>
    public override ClientSession Session => guest.Session;

    public static GuestBatch Of(Guest guest) => (GuestBatch)(guest.Owner ??= new GuestBatch(guest));

    /// <inheritdoc/>
    public override void OnExecuted(BatchStatus status) => guest.OnExecuted(status);
}
