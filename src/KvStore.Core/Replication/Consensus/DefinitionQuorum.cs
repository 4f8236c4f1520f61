namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Confirms that a majority stores the same users and libraries as this replica. They travel by gossip, so only hashes
/// are compared here. One confirmation before a change and one after it are the two phases of an ABD write.
/// </summary>
internal sealed class DefinitionQuorum(ReplicaContext context, Peers peers, Electorate electorate)
{
    // At most one for each connection.
    private readonly List<Confirmation> _open = [];

    // Definitions only grow by merging, so the last question of a replica, or answer of a voter, covers earlier ones.
    private readonly Dictionary<IncarnationId, DefinitionsQuestion> _questions = [];
    private readonly Dictionary<ReplicaId, DefinitionsStored> _answers = [];
    private DefinitionsQuestion? _asked;
    private long _lastNumber;

    public bool AwaitsSync => _questions.Count > 0 && !IsStored;

    private bool IsStored => context.StoredDefinitions.Claimed == context.DefinitionsHash;

    private IncarnationId Self => context.Identity.Incarnation;

    public Confirmation Begin(ConsistencyLevel level)
    {
        var confirmation = new Confirmation(++_lastNumber, level, context.ElapsedMs + context.Settings.QuorumTimeoutMs);
        _open.Add(confirmation);
        Ask();
        Settle();
        return confirmation;
    }

    /// <summary>Takes in any peer message, after the rest of the replica has.</summary>
    public void Receive(PeerMessage message)
    {
        if (message is DefinitionsQuestion question && peers.Find(question.Replica) is not null)
            _questions[question.Replica] = question;
        else if (message is DefinitionsStored answer)
            Note(answer);
        if (_open.Count > 0 && _asked!.Definitions != context.DefinitionsHash)
            Ask();
        Settle();
    }

    public void Tick()
    {
        // The sender of such a question asks again if it still waits.
        foreach (var (asker, question) in _questions)
        {
            if (!Agrees(question))
                _questions.Remove(asker);
        }
        if (_open.Count > 0)
            Ask();
        else
            _answers.Clear();
        Settle();
    }

    private void Ask()
    {
        _asked = new(Self, electorate.Registry, _lastNumber, context.DefinitionsHash);
        foreach (var voter in electorate.Voters)
        {
            if (voter.Incarnation == Self)
                _questions[Self] = _asked;
            else
                context.Outbox.SendAtOnce(voter.Incarnation, _asked);
        }
    }

    public void Settle()
    {
        if (_questions.Count > 0 && IsStored)
            Answer();
        if (_open.Count > 0)
            _open.RemoveAll(TryEnd);
    }

    private void Answer()
    {
        foreach (var question in _questions.Values.Where(Agrees).ToList())
        {
            _questions.Remove(question.Replica);
            var answer = new DefinitionsStored(Self, question.Registry, question.Number);
            if (question.Replica == Self)
                Note(answer);
            else
                context.Outbox.SendAtOnce(question.Replica, answer);
        }
    }

    private bool Agrees(DefinitionsQuestion question) =>
        question.Definitions == context.DefinitionsHash && electorate.MayVote(question.Registry);

    private void Note(DefinitionsStored answer)
    {
        if (electorate.Find(answer.Replica) is { } voter)
            _answers[voter.ReplicaId] = answer;
    }

    private bool TryEnd(Confirmation confirmation)
    {
        var needed = confirmation.Level == ConsistencyLevel.All ? electorate.Everyone : electorate.Total.Majority;
        var names = electorate.Voters.Where(v => HasConfirmed(v, confirmation)).Select(static v => v.Name).ToList();
        confirmation.IsOver = names.Count >= needed || context.ElapsedMs >= confirmation.UntilMs;
        if (confirmation.IsOver && names.Count < needed)
        {
            confirmation.Shortfall = $"{needed} of {electorate.Size} voters, got: "
                + string.Join(", ", names.Order(StringComparer.Ordinal).DefaultIfEmpty("none"));
        }
        return confirmation.IsOver;
    }

    private bool HasConfirmed(RegisteredReplica voter, Confirmation confirmation)
    {
        if (!_answers.TryGetValue(voter.ReplicaId, out var answer))
            return false;
        return answer.Registry == electorate.Registry && answer.Number >= confirmation.Number;
    }
}
