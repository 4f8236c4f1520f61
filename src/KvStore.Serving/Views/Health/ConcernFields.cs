using KvStore.Commands.Views.Health;

namespace KvStore.Serving.Views.Health;

/// <summary>
/// Concerns in <c>INFO doctor</c>: <c>concernN_check</c>, <c>_advice</c> (0 or 1), <c>_problem</c>, <c>_remedy</c> and
/// <c>_target</c>, with N from 0. Each has a field of its own because the texts contain commas.
/// </summary>
public static class ConcernFields
{
    /// <summary>Writes the fields.</summary>
    public static void Write(InfoText info, IEnumerable<Concern> concerns)
    {
        ArgumentNullException.ThrowIfNull(info);
        foreach (var (i, concern) in concerns.Index())
        {
            info.Field($"concern{i}_check", concern.Check);
            info.Field($"concern{i}_advice", concern.IsAdvice ? 1 : 0);
            info.Field($"concern{i}_problem", concern.Problem);
            info.Field($"concern{i}_remedy", concern.Remedy);
            if (concern.Target is { } target)
                info.Field($"concern{i}_target", target);
        }
    }

    internal static IEnumerable<Concern> Read(InfoFields info)
    {
        for (var i = 0; info[$"concern{i}_check"] is { } check; i++)
        {
            yield return new(check, info[$"concern{i}_problem"] ?? "", info[$"concern{i}_remedy"] ?? "")
            {
                Target = info[$"concern{i}_target"],
                IsAdvice = info.Number($"concern{i}_advice") == 1,
            };
        }
    }
}
