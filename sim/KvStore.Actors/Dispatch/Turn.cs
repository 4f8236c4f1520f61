namespace KvStore.Actors;

/// <summary>Something that is to be done when the turn in which it was asked for is over.</summary>
internal interface IEndOfTurn
{
    /// <summary>Called on the thread of the turn. Must neither wait nor throw.</summary>
    void OnTurnEnded();
}

/// <summary>
/// The turn of an actor that runs on the thread that tells it something, with the turns of all others that this thread
/// runs meanwhile. What they send to other nodes leaves once, at its end, from this thread: to wake another one costs
/// more. Turns on the thread pool have no such end, since their actors may wait for an answer.
/// </summary>
internal static class Turn
{
    [ThreadStatic]
    private static List<IEndOfTurn>? t_waiting;

    [ThreadStatic]
    private static bool t_isOpen;

    /// <summary>Has something done at the end of this thread's turn; false when it is in none.</summary>
    internal static bool TryDefer(IEndOfTurn work)
    {
        if (!t_isOpen)
            return false;
        (t_waiting ??= []).Add(work);
        return true;
    }

    internal static void Begin() => t_isOpen = true;

    internal static void End()
    {
        t_isOpen = false;
        Flush();
    }

    /// <summary>Does now what has been put off so far.</summary>
    internal static void Flush()
    {
        if (t_waiting is not { Count: > 0 } waiting)
            return;
        for (var i = 0; i < waiting.Count; i++)
            waiting[i].OnTurnEnded();
        waiting.Clear();
    }
}
