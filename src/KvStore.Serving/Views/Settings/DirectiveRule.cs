using KvStore.Commands.Views.Settings;

namespace KvStore.Serving.Views.Settings;

/// <summary>What KvStore does with a directive of Redis.</summary>
public enum DirectiveEffect
{
    /// <summary>It is honoured. CONFIG SET refuses a change that takes a restart, and names the setting.</summary>
    Applies,

    /// <summary>It only tunes Redis's internals, so a start and CONFIG SET both ignore it, with a warning.</summary>
    Tunes,

    /// <summary>It would change data or replies. A start warns, and CONFIG SET refuses.</summary>
    Differs,

    /// <summary>It concerns Redis's process. A start warns, but the doctor does not repeat that.</summary>
    OfProcess,

    /// <summary>It protects data, so a start and CONFIG SET both refuse it.</summary>
    Unsupported,
}

/// <summary>A row of <see cref="RedisDirectives"/>.</summary>
/// <param name="Name">The directive.</param>
/// <param name="Effect">What KvStore does with it.</param>
public sealed record DirectiveRule(string Name, DirectiveEffect Effect)
{
    /// <summary>The setting that it becomes; null if there is no single one.</summary>
    public string? Path { get; init; }

    /// <summary>Whether its value is a login or may contain one, so that nothing logs or shows it.</summary>
    public bool IsSecret { get; init; }

    /// <summary>What happens instead, or what to use.</summary>
    public string Instead { get; init; } = "";

    /// <summary>The values that ask for what KvStore does anyway.</summary>
    public IReadOnlyList<string> Harmless { get; init; } = [];

    /// <summary>Whether a value, or its words joined by spaces, is one of <see cref="Harmless"/>.</summary>
    public bool IsHarmless(string value) => Harmless.Contains(value, StringComparer.OrdinalIgnoreCase);

    /// <summary>Why CONFIG SET refuses a value that the node does not have; null if it may be ignored.</summary>
    /// <param name="value">The value.</param>
    /// <param name="isReported">True if CONFIG GET reports the node's value, which this one contradicts.</param>
    internal string? RefusalOf(string value, bool isReported) => Effect switch
    {
        DirectiveEffect.Tunes => null,
        DirectiveEffect.Applies => $"{Setting.Immutable}; set {Path ?? Name} in the configuration and restart the node",
        _ when IsHarmless(value) && !isReported => null,
        _ => $"it is not supported: {Instead}",
    };
}
