# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite advise autoscale balancers catalogs certificates confinement
              credentials daily_work definitions demands downloads fixture
              growth hidden_use https job_site job_tasks local_users migration
              missed_deletions mistakes name obstacles operators outliving_files policies
              project_pushes project_releases project_removal project_requests
              project_routes project_uploads project_work
              rotation routes secrets separation site sso stored_settings
              tenant_images tenants
              tokens viewer)
  agora_suite(security.${suite} IMPORTS containers)
endforeach()
