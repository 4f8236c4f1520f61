namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Read your writes, and never read backwards, for clients that go from node to node: a client takes a
/// <see cref="SessionToken"/> along, and waits at the next node until that has as much.
/// </summary>
internal sealed class ClientSessions(
    ReplicaContext context, Registrations registrations, Contents contents, Origins origins)
{
    /// <summary>What a client that has read here may have seen.</summary>
    public SessionToken Current()
    {
        var flushes = contents.Keyspace.Flushes;
        var seen = new List<SeenOrigin> { new(context.Identity.Incarnation, origins.Pending.Last, 0) };
        foreach (var (origin, progress) in origins.Others)
        {
            var beyond = origins.ClockBeyond(origin, flushes);
            // The watermark does not stand for the commit origin, whose clock stops between entries.
            var implied = origin == registrations.CommitOrigin ? 0 : context.Watermark.Collected[origin].Number;
            if (progress.Applied > implied || beyond > 0)
                seen.Add(new SeenOrigin(origin, progress.Applied, beyond));
        }
        return new SessionToken(registrations.Registry.Generation, context.Watermark.Clock, seen);
    }

    /// <summary>Whether this replica has all that a client has seen.</summary>
    /// <param name="token">What that is.</param>
    /// <param name="isLate">
    /// Whether the client has waited for its time: an origin that is unknown is one that is gone then, and else may be
    /// new.
    /// </param>
    public SessionStanding StandingOf(SessionToken token, bool isLate)
    {
        // Of two clusters that did not grow from one, one gives way: until then this may be the other.
        if (token.Generation != registrations.Registry.Generation)
            return isLate ? SessionStanding.Lost : SessionStanding.Behind;
        var issuer = token.Seen.Count > 0 ? token.Seen[0].Origin : IncarnationId.None;
        // A process that discards anything goes on as another incarnation.
        if (issuer == context.Identity.Incarnation)
            return StandingOf(token.Seen[0], issuer, isLate);
        // The token does not name what every registered replica had. This one may be forgotten, and not know it yet.
        if (token.Watermark > HeardUpTo())
            return SessionStanding.Behind;
        var standing = SessionStanding.Held;
        foreach (var seen in token.Seen)
        {
            var next = StandingOf(seen, issuer, isLate);
            if (next == SessionStanding.Behind && !isLate)
                return next;
            standing = next > standing ? next : standing;
        }
        return standing;
    }

    /// <summary>The clock up to which this replica has heard of every replica that there is, or was.</summary>
    private ulong HeardUpTo()
    {
        var mine = origins.Vector();
        var least = mine.Where(origin => origin.Key != registrations.CommitOrigin)
            .Min(static origin => origin.Value.Clock);
        foreach (var replica in registrations.Registry.Current)
            least = Math.Min(least, mine[replica.Incarnation].Clock);
        return least;
    }

    private SessionStanding StandingOf(in SeenOrigin seen, IncarnationId issuer, bool isLate)
    {
        if (seen.Origin == context.Identity.Incarnation)
            return seen.Number <= origins.Pending.Last ? SessionStanding.Held : SessionStanding.Lost;
        if (seen.Number <= context.Watermark.Collected[seen.Origin].Number && seen.Clock == 0)
            return SessionStanding.Held;
        if (origins.Find(seen.Origin) is not { } progress)
            return isLate && registrations.IsGone(seen.Origin) ? SessionStanding.Lost : SessionStanding.Behind;
        if (progress.Applied >= seen.Number && progress.Clock >= seen.Clock)
            return SessionStanding.Held;
        if (!progress.IsClosed)
            return SessionStanding.Behind;
        // All that a registered replica has of a closed origin is here. If the issuer is gone, what the numbers do not
        // reach was lost with it, or no replica can tell.
        return registrations.Registry.IsCurrent(issuer) ? SessionStanding.Held : SessionStanding.Lost;
    }
}
