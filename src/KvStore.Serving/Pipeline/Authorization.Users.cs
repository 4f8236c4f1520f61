using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <content>Whether the user has the permission.</content>
internal sealed partial class Authorization
{
    private readonly Replica _replica = views.Replica;

    /// <summary>Whether the user may make a call. A denial is not recorded.</summary>
    public bool Permits(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        var user = session.User;
        return user.MayDoAll || views.Users.FindRefusal(spec, arguments, user, session.Database) is null;
    }

    private string? Denial(CommandSpec spec, RequestArguments arguments, ClientSession session, CommandOrigin origin) =>
        session.User.MayDoAll ? null : views.Users.RefusalOf(spec, arguments, session, origin);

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
        if (session.User.Rules.IsOpen && _replica.Definitions.AreUsersUnknown && !IsAwaitedJoin(spec))
            return true;
        // Once the disk is read, the node may load until an operator joins it to a cluster or removes a member.
        return _replica.Definitions.IsRestoring || _replica.Groups.AwaitsUsers;
    }

    // Without it, such a node would never meet the users.
    private bool IsAwaitedJoin(CommandSpec spec) => spec.Has(CommandTraits.Joins) && views.Cluster.AwaitsJoin;
}
