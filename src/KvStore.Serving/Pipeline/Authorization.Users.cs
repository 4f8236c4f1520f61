using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <content>Whether the user has the permission, and the cluster's protocol has the command and the database.</content>
internal sealed partial class Authorization
{
    private readonly Replica _replica = views.Replica;

    /// <summary>Whether a connection has selected a database that older nodes lack.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsTooEarlyFor(ClientSession session)
    {
        if (session.Database < StorageKey.FirstDatabases)
            return false;
        // A remote session's own node has made this check, and may be the first to use the new protocol.
        return session.Remote is null && !_replica.Upgrades.Has(Capability.ManyDatabases);
    }

    /// <summary>Whether the user may make a call. A denial is not recorded.</summary>
    public bool Permits(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (IsTooEarlyFor(session))
            return false;
        var user = session.User;
        return user.MayDoAll || views.Users.FindRefusal(spec, arguments, user, session.Database) is null;
    }

    private string? Denial(CommandSpec spec, RequestArguments arguments, ClientSession session, CommandOrigin origin)
    {
        if (!session.User.MayDoAll && views.Users.RefusalOf(spec, arguments, session, origin) is { } denial)
            return denial;
        if (!spec.IsNeverForwarded && spec.SinceProtocol > _replica.Upgrades.Active)
            return RefusalByProtocol(spec, origin);
        if (IsTooEarlyFor(session) && !spec.Has(CommandTraits.IgnoresDatabase))
            return RefusalByDatabase(session, origin);
        return null;
    }

    private string RefusalByProtocol(CommandSpec spec, CommandOrigin origin)
    {
        if (spec.HasKeys && MayRetrySoon(spec.SinceProtocol, origin))
            return Errors.Loading;
        return $"ERR '{spec.Name}' needs protocol {spec.SinceProtocol}, but the cluster uses "
            + $"{_replica.Upgrades.Active}; upgrade all nodes, and lift protocol-limit";
    }

    private string? RefusalByDatabase(ClientSession session, CommandOrigin origin) =>
        MayRetrySoon(ProtocolVersion.OneRedis, origin)
            ? Errors.Loading
            : views.Databases.RefusalByProtocol(session.Database);

    // Clients retry after LOADING, which is safe only if no part of a script or transaction has run.
    private bool MayRetrySoon(byte protocol, CommandOrigin origin)
    {
        if (origin != CommandOrigin.Connection)
            return false;
        return views.Server.Loading || protocol <= _replica.Upgrades.Target;
    }

    // Until the stored users are loaded, a default user that has a password still looks open.
    private bool MustWaitForUsers(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (!spec.Has(CommandFlags.Admin) || !views.Server.Loading)
            return false;
        if (views.Users.IsConfigured(session.User.Name))
            return false;
        if (spec.Has(CommandTraits.NeedsStoredUsers))
            return true;
        if (spec.Has(CommandTraits.ReportsLoading, arguments))
            return false;
        if (spec.Has(CommandTraits.EndsLoading) && _replica.Definitions.IsConfirmed)
            return false;
        // Once the disk is read, the node may load until an operator joins it to a cluster or removes a member.
        return _replica.Definitions.IsRestoring || _replica.Groups.AwaitsUsers;
    }
}
