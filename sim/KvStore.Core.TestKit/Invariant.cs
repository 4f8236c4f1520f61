namespace KvStore.Core.TestKit;

/// <summary>What must hold of replicas.</summary>
internal static class Invariant
{
    /// <summary>Ends the test or the run that has broken it.</summary>
    /// <param name="holds">Whether it holds.</param>
    /// <param name="message">What was found in its place; made only then.</param>
    /// <exception cref="InvalidOperationException">It does not hold.</exception>
    public static void Holds(bool holds, Func<string> message)
    {
        if (!holds)
            throw new InvalidOperationException(message());
    }
}
