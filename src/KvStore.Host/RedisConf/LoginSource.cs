namespace KvStore.Host.RedisConf;

/// <summary>The part of the configuration that makes clients log in.</summary>
internal enum LoginSource
{
    None,

    /// <summary>One of KvStore's own settings, which never opens more addresses.</summary>
    Setting,

    /// <summary>A directive, which opens all addresses by default, as in Redis.</summary>
    Directive,
}
