namespace KvStore.Actors.Membership;

/// <summary>
/// Who has asked to join and is not let in yet. Anybody may ask in the name of a node that does not exist, or of a
/// member that lives; so the node at that address is asked who it is, with a number that only it learns. If the
/// question or its answer is lost, the next attempt to join brings another.
/// </summary>
internal sealed class Applicants(Random random)
{
    /// <summary>More nodes than start at the same moment; the one that waits longest goes first.</summary>
    private const int Max = 64;

    private readonly OrderedDictionary<UniqueAddress, Applicant> _waiting = [];

    /// <summary>The question to the node that the message names.</summary>
    public Heartbeat Ask(JoinMessage join, UniqueAddress self)
    {
        if (!_waiting.TryGetValue(join.Node, out var applicant))
        {
            if (_waiting.Count >= Max)
                _waiting.RemoveAt(0);
            // Those that measure whether a member lives have positive numbers.
            applicant = new Applicant(join, random.NextInt64(long.MinValue, 0));
            _waiting.Add(join.Node, applicant);
        }
        return new Heartbeat(self, applicant.Number);
    }

    /// <summary>What was asked for in the name of the node that answers; null where it was asked for nothing.</summary>
    public JoinMessage? Take(HeartbeatResponse answer)
    {
        if (answer.SequenceNr >= 0)
            return null;
        var (node, applicant) = _waiting.FirstOrDefault(each => each.Value.Number == answer.SequenceNr);
        if (applicant is null)
            return null;
        _waiting.Remove(node);
        return applicant.Join;
    }

    private sealed record Applicant(JoinMessage Join, long Number);
}
